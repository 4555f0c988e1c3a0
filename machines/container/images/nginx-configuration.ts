/** Reads the ports on which nginx listens from its mounted configuration, where that leaves no doubt about them. */
import { type ContainerFileSystem, findMountForPath, getFileEntry, listDirectory } from '../files.ts'

const MAIN_FILE = '/etc/nginx/nginx.conf'
const SITE_FOLDER = '/etc/nginx/conf.d'
const DEFAULT_SITE = `${SITE_FOLDER}/default.conf`
const SITE_PATTERN = /^(?:\/etc\/nginx\/)?conf\.d\/\*\.conf$/
/** A comment, a quoted string, punctuation, or a word, which may contain a `${variable}`. */
const TOKEN = /#.*|"(?:\\[\s\S]|[^"\\])*"|'(?:\\[\s\S]|[^'\\])*'|[;{}]|(?:\$\{\w+\}|\\[\s\S]|[^\s;{}])+/g
const ADDRESS_WITH_PORT = /^(?:(?:[\w.*-]+|\[[\da-f:]+\]):)?(\d+)$/i

interface Listeners {
  readonly ports: readonly number[]
  /** Whether the file includes those of `conf.d`. */
  readonly includesSites: boolean
}

/** Returns undefined if the text is incomplete, or if something other than its `listen` directives may open a port. */
function parseListeners(text: string): Listeners | undefined {
  const ports: number[] = []
  const blocks: { readonly name: string | undefined; readonly earlierPorts: number }[] = []
  let includesSites = false
  let words: string[] = []
  for (const [token] of text.matchAll(TOKEN)) {
    if (token.startsWith('#')) continue
    if (!/^[;{}]$/.test(token)) {
      words.push(token.replace(/^(["'])(.*)\1$/s, '$2'))
      continue
    }
    const [name, argument = ''] = words
    words = []
    if (token === '{') blocks.push({ name, earlierPorts: ports.length })
    else if (token === '}') {
      const block = blocks.pop()
      // A server without `listen` has a default port, which depends on its user.
      if (block === undefined || (block.name === 'server' && block.earlierPorts === ports.length)) return undefined
    } else if (name === 'listen') {
      const port = ADDRESS_WITH_PORT.exec(argument)?.[1]
      if (port === undefined) return undefined
      ports.push(Number(port))
    } else if (name === 'include') {
      const cannotListen = /(?:^|\/)mime\.types$/.test(argument) || blocks.some((each) => each.name === 'location')
      if (SITE_PATTERN.test(argument)) includesSites = true
      else if (!cannotListen) return undefined
    }
  }
  return words.length === 0 && blocks.length === 0 ? { ports, includesSites } : undefined
}

/** Only the kubelet's files are known in full. An empty one may stand for a file that the manifests do not have. */
function readListeners(files: ContainerFileSystem, path: string): Listeners | undefined {
  const text = findMountForPath(files, path)?.ownerGroup === undefined ? '' : getFileEntry(files, path)?.content
  return text ? parseListeners(text) : undefined
}

function listSitePorts(files: ContainerFileSystem, defaultPort: number): number[] | undefined {
  const sites = listDirectory(files, SITE_FOLDER).filter((name) => /^[^.].*\.conf$/.test(name))
  const folder = findMountForPath(files, SITE_FOLDER)
  if (folder !== undefined && (folder.ownerGroup === undefined || sites.length === 0)) return undefined
  const ports = findMountForPath(files, DEFAULT_SITE) === undefined ? [defaultPort] : []
  for (const name of sites) {
    const listeners = readListeners(files, `${SITE_FOLDER}/${name}`)
    if (listeners === undefined) return undefined
    ports.push(...listeners.ports)
  }
  return ports
}

/**
 * Lists the ports of an official nginx image that starts with these files. Returns undefined unless they are certain.
 *
 * @param defaultPort The port of the image's own `default.conf`.
 */
export function findNginxPorts(files: ContainerFileSystem, defaultPort: number): number[] | undefined {
  // The entry point renders templates into the configuration, and runs scripts that may rewrite it.
  const isGenerated =
    getFileEntry(files, '/etc/nginx/templates') !== undefined ||
    files.mounts.some(({ path }) => path.startsWith('/docker-entrypoint'))
  if (isGenerated) return undefined
  const hasOwnMain = findMountForPath(files, MAIN_FILE) !== undefined
  const main = hasOwnMain ? readListeners(files, MAIN_FILE) : { ports: [], includesSites: true }
  if (main === undefined) return undefined
  const ofSites = main.includesSites ? listSitePorts(files, defaultPort) : []
  const ports = ofSites && [...new Set([...main.ports, ...ofSites])]
  return ports?.length ? ports : undefined
}
