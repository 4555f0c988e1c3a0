export interface ParsedUrl {
  readonly scheme: 'http' | 'https' | 'tcp'
  readonly host: string
  readonly port: number
  /** Without the query and the fragment. */
  readonly path: string
  /** The query string with its `?`, if there is one. */
  readonly query?: string
}

const URL_PATTERN = /^(?:(https?|tcp):\/\/)?(?:[^@/]*@)?([\w.-]+|\[::1\])(?::(\d+))?(\/[^?#]*)?(\?[^#]*)?(?:#.*)?$/
const DEFAULT_PORTS = { http: 80, https: 443, tcp: 0 }

/** Parses a URL such as `http://web.default:8080/path`, `web` or `tcp://db:5432`. Returns undefined if it is malformed. */
export function parseUrl(url: string): ParsedUrl | undefined {
  const [, prefix = 'http', host, digits, path = '/', query] = URL_PATTERN.exec(url) ?? []
  const scheme = prefix as ParsedUrl['scheme']
  const port = Number(digits ?? DEFAULT_PORTS[scheme])
  if (host === undefined || port < 1 || port > 65_535) return undefined
  return { scheme, host: host.toLowerCase(), port, path, ...(query && { query }) }
}

/** Returns the `Host` header for a URL with a port other than its scheme's. For any other, the host says it all. */
export function formatHostWithPort({ scheme, host, port }: ParsedUrl): string | undefined {
  return port === DEFAULT_PORTS[scheme] ? undefined : `${host}:${port}`
}
