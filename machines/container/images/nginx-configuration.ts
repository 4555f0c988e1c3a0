/** Reads from the mounted configuration of nginx where it listens, or why it exits, if that leaves no doubt. */
import {
  type ContainerFileSystem,
  findMountForPath,
  getFileEntry,
  listDirectory,
  UNKNOWN_CONTENT_KEY,
} from '../files.ts'
import type { ServerStart, StartFailure } from './types.ts'

const MAIN_FILE = '/etc/nginx/nginx.conf'
const SITE_FOLDER = '/etc/nginx/conf.d'
const DEFAULT_SITE = `${SITE_FOLDER}/default.conf`
const SITE_PATTERN = /^(?:\/etc\/nginx\/)?conf\.d\/\*\.conf$/
/** A comment, a quoted string, punctuation, or a word, which may contain a `${variable}`. */
const TOKEN = /#.*|"(?:\\[\s\S]|[^"\\])*"|'(?:\\[\s\S]|[^'\\])*'|[;{}]|(?:\$\{\w+\}|\\[\s\S]|[^\s;{}])+/g
const ADDRESS_WITH_PORT = /^(?:([\w.*-]+|\[[\da-f:]+\]):)?(\d+)$/i

/** The usual directives that nginx refuses at the top of its main file, and directly within `http`. */
const MISPLACED: Readonly<Record<string, readonly string[]>> = {
  main: ['server', 'upstream', 'map', 'location', 'listen'],
  http: ['http', 'events', 'user', 'worker_processes', 'worker_rlimit_nofile', 'pid', 'daemon', 'location', 'listen'],
}

interface Directive {
  readonly name: string
  readonly args: readonly string[]
  /** The names of the blocks around it in its file, from the outermost. */
  readonly parents: readonly string[]
  /** The directives directly within its block. Undefined if it has no block. */
  readonly children: Directive[] | undefined
  /** Where its `;` or `{` is in the text. nginx reports that line. */
  readonly offset: number
}

interface ConfigFile {
  readonly path: string
  readonly text: string
  readonly directives: readonly Directive[]
}

/** Lists the directives at every depth. Returns undefined if the text is incomplete. */
function parseDirectives(text: string): Directive[] | undefined {
  const directives: Directive[] = []
  const blocks: Directive[] = []
  let words: string[] = []
  for (const { 0: token, index: offset } of text.matchAll(TOKEN)) {
    if (token.startsWith('#')) continue
    if (!/^[;{}]$/.test(token)) {
      words.push(token.replace(/^(["'])(.*)\1$/s, '$2'))
      continue
    }
    const [name = '', ...args] = words
    words = []
    if (token === '}') {
      if (blocks.pop() === undefined) return undefined
      continue
    }
    const parents = blocks.map((block) => block.name)
    const directive = { name, args, parents, offset, children: token === '{' ? [] : undefined }
    directives.push(directive)
    blocks.at(-1)?.children?.push(directive)
    if (token === '{') blocks.push(directive)
  }
  return words.length === 0 && blocks.length === 0 ? directives : undefined
}

/** Only the kubelet's files are known in full. An empty one may stand for a file that the manifests do not have. */
function readConfigFile(files: ContainerFileSystem, path: string): ConfigFile | undefined {
  const text = findMountForPath(files, path)?.ownerGroup === undefined ? '' : getFileEntry(files, path)?.content
  const directives = text ? parseDirectives(text) : undefined
  return text && directives ? { path, text, directives } : undefined
}

const createImageFile = (path: string, text: string): ConfigFile => ({
  path,
  text,
  directives: parseDirectives(text) ?? [],
})

/** Lists the files of `conf.d`, with undefined for what is not known. */
function readSites(files: ContainerFileSystem, defaultPort: number): (ConfigFile | undefined)[] {
  const names = listDirectory(files, SITE_FOLDER).filter((name) => /^[^.].*\.conf$/.test(name))
  const folder = findMountForPath(files, SITE_FOLDER)
  const sites = names.map((name) => readConfigFile(files, `${SITE_FOLDER}/${name}`))
  if (folder !== undefined && (folder.ownerGroup === undefined || names.length === 0)) return [...sites, undefined]
  if (findMountForPath(files, DEFAULT_SITE) !== undefined) return sites
  return [createImageFile(DEFAULT_SITE, `server { listen ${defaultPort}; }`), ...sites]
}

const includesSites = ({ name, args: [pattern = ''] }: Directive): boolean =>
  name === 'include' && SITE_PATTERN.test(pattern)

/** @param context `main`, or the path of the blocks in which the file is included. */
function findMisplacedDirective({ path, text, directives }: ConfigFile, context: string): StartFailure | undefined {
  const refused = Object.hasOwn(MISPLACED, context) ? MISPLACED[context] : undefined
  const misplaced = directives.find(({ name, parents }) => parents.length === 0 && refused?.includes(name))
  if (misplaced === undefined) return undefined
  const { name, offset } = misplaced
  const line = text.slice(0, offset).split('\n').length
  const log = `nginx: [emerg] "${name}" directive is not allowed here in ${path}:${line}\n`
  const cause = `nginx does not allow "${name}" at the top of ${path}`
  if (name === 'location' || name === 'listen') return { log, cause, fix: `Put "${name}" into a server block.` }
  if (context === 'main')
    return { log, cause, fix: `Mount the file as ${DEFAULT_SITE}, or add the blocks events and http to it.` }
  return {
    log,
    cause: `${cause}, because it includes that file in its http block`,
    fix: `Mount the file as ${MAIN_FILE} with subPath, or keep only what is inside its http block.`,
  }
}

function findMissingEvents({ path, directives }: ConfigFile): StartFailure | undefined {
  const mayHaveEvents = directives.some(
    ({ name, parents }) => parents.length === 0 && /^(?:events|include)$/.test(name),
  )
  if (mayHaveEvents) return undefined
  return {
    log: 'nginx: [emerg] no "events" section in configuration\n',
    cause: `nginx needs an events block in ${path}`,
    fix: 'Add the line "events {}" to the file.',
  }
}

/** Whether something other than the `listen` directives that we have read may open a port. */
function mayOpenUnknownPort(directive: Directive): boolean {
  const { name, args, parents, children } = directive
  // A server without `listen` has a default port, which depends on its user.
  if (name === 'server') return children?.every((child) => child.name !== 'listen') ?? false
  if (name === 'listen') return !ADDRESS_WITH_PORT.test(args[0] ?? '')
  if (name !== 'include' || includesSites(directive)) return false
  return !/(?:^|\/)mime\.types$/.test(args[0] ?? '') && !parents.includes('location')
}

/** Other pods come over IPv4, which a socket for `[::]` accepts only with `ipv6only=off`. */
function isLocalListener([address = '', ...options]: readonly string[]): boolean {
  const host = ADDRESS_WITH_PORT.exec(address)?.[1] ?? ''
  return host.startsWith('[') ? !options.includes('ipv6only=off') : /^(?:127\.|localhost$)/.test(host)
}

function describeListeners(directives: readonly Directive[]): ServerStart {
  const listeners = directives.filter(({ name }) => name === 'listen').map(({ args }) => args)
  if (listeners.length === 0 || directives.some(mayOpenUnknownPort)) return {}
  const toPort = ([address = '']: readonly string[]): number => Number(ADDRESS_WITH_PORT.exec(address)?.[2])
  const ports = [...new Set(listeners.map(toPort))]
  const localPorts = ports.filter((port) => listeners.filter((each) => toPort(each) === port).every(isLocalListener))
  return { ports, localPorts }
}

/**
 * Tells how an official nginx image starts with these files. What is not certain is left out.
 *
 * @param defaultPort The port of the image's own `default.conf`.
 */
export function readNginxConfiguration(files: ContainerFileSystem, defaultPort: number): ServerStart {
  // The entry point runs scripts that may start nginx in another way.
  if (files.mounts.some(({ path }) => path.startsWith('/docker-entrypoint'))) return {}
  const main =
    findMountForPath(files, MAIN_FILE) === undefined
      ? createImageFile(MAIN_FILE, 'events {} http { include conf.d/*.conf; }')
      : readConfigFile(files, MAIN_FILE)
  const isGenerated = (path: string) => findMountForPath(files, path)?.files.has(UNKNOWN_CONTENT_KEY)
  if (main === undefined) return isGenerated(MAIN_FILE) ? { mayHaveAnyPort: true } : {}
  const include = main.directives.find(includesSites)
  const sites = include === undefined ? [] : readSites(files, defaultPort)
  const knownSites = sites.filter((site) => site !== undefined)
  const siteContext = include?.parents.join(' ') || 'main'
  const failure =
    findMisplacedDirective(main, 'main') ??
    knownSites.map((site) => findMisplacedDirective(site, siteContext)).find(Boolean) ??
    findMissingEvents(main)
  if (failure !== undefined) return { failure }
  if (include !== undefined && isGenerated(SITE_FOLDER)) return { mayHaveAnyPort: true }
  // The entry point renders templates into further sites. It cannot replace the kubelet's files, which are read-only.
  if (knownSites.length < sites.length || getFileEntry(files, '/etc/nginx/templates') !== undefined) return {}
  return describeListeners([main, ...knownSites].flatMap(({ directives }) => directives))
}
