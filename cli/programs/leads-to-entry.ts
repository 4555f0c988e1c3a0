/**
 * Decides whether a Dockerfile belongs to the loaded entry, because a package may hold several programs. The scripts
 * are searched and not run, since they may wait for a database or need the pod's variables.
 */
import { posix } from 'node:path'
import { emptyFileSystem } from '#machines/container/files'
import { type ImageWithEntry, locatePackage, resolveImageCommand } from '#machines/container/start/image'
import { findInstalledCommand } from '#machines/container/start/installed-commands'
import { NODE_COMMAND, parseNodeArguments, toNodeWords } from '#machines/container/start/node-arguments'
import { isStartScript, listScriptsToRun, parseRunScript } from '#machines/container/start/package-scripts'
import { resolveScript } from '#machines/container/start/resolve-script'
import type { ImageConfig } from '#protocol/program-image'

function splitCommands(script: string, env: ImageConfig['env']): string[][] {
  return script
    .replace(/(?:^|\s)#.*|\\\n/g, ' ')
    .replace(/\$\{?(\w+)(?::?-([^}]*)\}|\})?/g, (_, name: string, fallback = '') => env[name] ?? fallback)
    .split(/[\n;&|()]/)
    .map((command) => command.match(/[^\s"']+/g) ?? [])
}

export function leadsToEntry(image: ImageWithEntry & { readonly config: ImageConfig }): boolean {
  const { config, manifest, shellScripts } = image
  if (config.entrypoint.length + config.cmd.length === 0) return false
  const folder = locatePackage(image, emptyFileSystem)
  const resolve = (name: string) => resolveScript(image, folder, posix.resolve(folder, name))
  const isEntryFile = (name: string) => name !== '.' && resolve(name)?.file === image.entry && !resolve(name)?.isAssumed
  const visited = new Set<string>()

  function searchScript(script: string, isStart = false): boolean {
    if (visited.has(script)) return false
    visited.add(script)
    return splitCommands(script, config.env).some((words) => {
      // In a start script, an unknown command such as `nodemon src/server.ts` runs the entry too.
      const files = isStart ? words : words.slice(0, 1)
      // A command may follow a wrapper, such as `exec` or `tini --`.
      return files.some(isEntryFile) || words.some((_, i) => searchCommand(words.slice(i)))
    })
  }

  function searchCommand(argv: readonly string[]): boolean {
    const [name = '', ...words] = argv
    if (NODE_COMMAND.test(name)) {
      const script = parseNodeArguments(toNodeWords(argv))?.script
      return script !== undefined && resolve(script)?.file === image.entry
    }
    if (findInstalledCommand(image, argv) !== undefined) return words.some(isEntryFile)
    const command = parseRunScript(argv, image)
    if (command !== undefined) {
      const scripts = listScriptsToRun(command, { start: 'node server.js', ...manifest.scripts })
      return scripts.some((script) => searchScript(script.text, isStartScript(script.name)))
    }
    return Object.entries(shellScripts).some(
      ([path, text]) => posix.basename(path) === posix.basename(name) && searchScript(text),
    )
  }

  return searchScript(resolveImageCommand(image, {}, folder).join(' '))
}
