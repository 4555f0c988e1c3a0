/**
 * The temporary folder of a connection to a real cluster, which holds the test's kubeconfig and the files of its
 * commands. A detached shell, the janitor, removes that folder and deletes the test's namespace even if the test's
 * process is killed.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { KubectlFile } from '#protocol/kubectl'
import { NAMESPACES_PATH } from '../paths.ts'
import type { SessionOptions } from '../protocol.ts'
import { createEnvironment } from './kubectl-process.ts'

/**
 * Reads the DeleteOptions, which hold the UID, and then waits for its input to close. That happens however the thread
 * ends, even by SIGKILL. A second line says that the namespace is already deleted. The folder is removed again at the end, because a dying
 * kubectl may still write its cache there.
 */
const JANITOR = `read -r options; read -r deleted; rm -rf -- "$1"
trap 'rm -rf -- "$1"' EXIT
[ -n "$options" ] && [ -z "$deleted" ] || exit 0
for attempt in 1 2 3; do
  printf %s "$options" | kubectl --context="$2" --request-timeout=20s delete --raw "$3" -f - && exit 0
  sleep 2
done`

export interface Workspace {
  /** From now on, the namespace is deleted with these DeleteOptions when the thread ends. */
  deleteNamespaceOnExit(deleteOptions: string): void
  close(isNamespaceDeleted: boolean): void
}

export function createWorkspace({ folder, context, namespace }: SessionOptions): Workspace {
  // The sockets in this folder act with the user's rights. Like `mkdtemp`, this fails if the path exists.
  mkdirSync(folder, { mode: 0o700 })
  const args = ['-c', JANITOR, 'sh', folder, context, `${NAMESPACES_PATH}/${namespace}`]
  // In a session of its own, the shell does not get the terminal's Ctrl-C.
  const { stdin } = spawn('/bin/sh', args, {
    env: createEnvironment(),
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  stdin.on('error', () => undefined)
  return {
    deleteNamespaceOnExit: (deleteOptions) => void stdin.write(`${deleteOptions}\n`),
    close(isNamespaceDeleted) {
      stdin.end(isNamespaceDeleted ? 'deleted\n' : '')
      try {
        rmSync(folder, { recursive: true, force: true })
      } catch {
        // The shell is removing the folder too.
      }
    },
  }
}

export function writePrivateFile(path: string, content: KubectlFile): void {
  if (typeof content === 'string') {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content, { mode: 0o600 })
    return
  }
  mkdirSync(path, { recursive: true })
  for (const [name, text] of Object.entries(content)) writePrivateFile(join(path, name), text)
}
