/** Runs the user's kubectl, or Helm in its place, so that it cannot outlive this thread. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { createInterface } from 'node:readline'
import { joinShellWords } from '#base/encoding/shell-words'
import type { ProcessOutput } from '../protocol.ts'

/** Descriptor 3 closes however this thread ends. The subshell then kills kubectl and its credential plugins. */
const SUPERVISOR = '(read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & exec "$@" 3<&-'
const INTERRUPT_GRACE_MS = 2_000
/** These variables change what kubectl does, or which server and namespace it uses. */
const KUBECTL_VARIABLE = /^(?:KUBECTL_|KUBERNETES_(?:MASTER|SERVICE_)|POD_NAMESPACE$)/

/** Returns the environment for kubectl. A kuberc file could add any flag to any command, so it is turned off. */
export function createEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !KUBECTL_VARIABLE.test(name))
  return { ...Object.fromEntries(kept), KUBERC: 'off', KUBECTL_KUBERC: 'false' }
}

/** Returns a command for the user to run. */
export const suggestCommand = (context: string, args: string): string =>
  `${joinShellWords(['kubectl', '--context', context])} ${args}`

export class KubectlProcess {
  readonly output: Promise<ProcessOutput>
  isInterrupted = false
  private readonly child: ChildProcessWithoutNullStreams

  constructor(args: readonly string[], stdin = '', { program = 'kubectl', env = createEnvironment() } = {}) {
    const stdio: 'pipe'[] = ['pipe', 'pipe', 'pipe', 'pipe']
    this.child = spawn('/bin/sh', ['-c', SUPERVISOR, 'sh', program, ...args], { env, stdio, detached: true })
    // kubectl need not read its input.
    this.child.stdin.on('error', () => undefined).end(stdin)
    this.child.once('exit', () => this.kill())
    this.output = this.collectOutput()
  }

  /** The signal that has ended the process, if one has. */
  get signal(): NodeJS.Signals | null {
    return this.child.signalCode
  }

  onLine(listener: (line: string) => void): void {
    createInterface({ input: this.child.stdout, crlfDelay: Infinity }).on('line', listener)
  }

  interrupt(): void {
    this.isInterrupted = true
    this.child.kill('SIGINT')
    this.killAfter(INTERRUPT_GRACE_MS)
  }

  killAfter(delayMs: number): void {
    setTimeout(() => this.kill(), delayMs)
  }

  kill(): void {
    this.child.stdio[3]?.destroy()
  }

  private async collectOutput(): Promise<ProcessOutput> {
    const output = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const)
      this.child[name].setEncoding('utf8').on('data', (text: string) => {
        output[name] += text
      })
    const [code, signal] = await once(this.child, 'close')
    return { ...output, exitCode: code ?? 128 + constants.signals[signal as NodeJS.Signals] }
  }
}
