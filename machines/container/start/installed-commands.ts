/** Decides which file a command in `node_modules/.bin` runs. */
import { getOwnProperty } from '#base/collections/own-property'
import type { ProgramImage } from '#protocol/program-image'
import { NODE_COMMAND } from './node-arguments.ts'

type InstalledCommands = Pick<ProgramImage, 'dependencyCommands'>

export const BIN_FOLDER = /^(?:.*\/)?node_modules\/\.bin\//

/** These only compile, watch or supervise a file that also runs by itself. Most of them would start a child process. */
const LAUNCHER =
  /^(?:tsc|nodemon|node-dev|ts-node-dev|tsnd|babel-node|vite-node|nest|pm2(?:-\w+)?|forever|supervisor|p?np[mx]|yarn)$/

/**
 * Returns the command's file, relative to the package. The result is undefined if the command is not installed, is a
 * launcher, or wraps another command, as in `dotenv -- node .`.
 */
export function findInstalledCommand(image: InstalledCommands, argv: readonly string[]): string | undefined {
  const [path = '', ...args] = argv
  const name = path.replace(BIN_FOLDER, '')
  if ([name, ...args.slice(0, -1)].some((word) => LAUNCHER.test(word) || NODE_COMMAND.test(word))) return undefined
  return getOwnProperty(image.dependencyCommands, name)
}

/** `npx` also takes a package, such as `@shop/tool@2`, and picks its command as `getBinFromManifest` in libnpmexec does. */
export function toCommandName({ dependencyCommands }: InstalledCommands, specifier: string): string {
  const name = specifier.replace(/(?<=\w)@[^/]*$/, '')
  if (Object.hasOwn(dependencyCommands, name)) return name
  const commands = Object.entries(dependencyCommands).filter(([, file]) => file.startsWith(`node_modules/${name}/`))
  const hasOneFile = new Set(commands.map(([, file]) => file)).size === 1
  return commands.find(([command]) => hasOneFile || name.endsWith(`/${command}`))?.[0] ?? name
}
