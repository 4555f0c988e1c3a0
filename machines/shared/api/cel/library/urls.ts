/** CEL URL functions, which parse like Go's net/url (k8s.io/apiserver/pkg/cel/library/urls.go). */

import { tryCall } from '#actor-model/base/try-call'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import type { CelLibrary } from '../engine.ts'

class Url {
  readonly scheme: string
  readonly host: string
  readonly path: string
  readonly query: string
  constructor([, scheme = '', host = '', path = '', query = '']: readonly string[]) {
    this.scheme = scheme.toLowerCase()
    this.host = host.replace(/^.*@/, '')
    this.path = path
    this.query = query
  }
  equals({ scheme, host, path, query }: Url): boolean {
    return this.scheme === scheme && this.host === host && this.path === path && this.query === query
  }
}

const URL_PATTERN = /^(?:([a-zA-Z][a-zA-Z0-9+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?/

/** Returns the error of Go's `url.ParseRequestURI`, or undefined for a valid absolute URL or absolute path. */
export function findUrlParseError(text: string): string | undefined {
  const prefix = `parse ${JSON.stringify(text)}: `
  if (text === '') return `${prefix}empty url`
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern detects control characters
  if (/[\x00-\x1f\x7f]/.test(text)) return `${prefix}net/url: invalid control character in URL`
  if (text.startsWith(':')) return `${prefix}missing protocol scheme`
  const [, scheme = '', host = ''] = URL_PATTERN.exec(text) ?? []
  if (scheme === '' && !text.startsWith('/')) return `${prefix}invalid URI for request`
  const port = /:(.*)/s.exec(host.slice(host.lastIndexOf(']') + 1))?.[1] ?? ''
  if (!/^\d*$/.test(port)) return `${prefix}invalid port ${JSON.stringify(`:${port}`)} after host`
  if (host.includes(' ')) return `${prefix}invalid character " " in host name`
  const escape = /%(?![0-9a-fA-F]{2}).{0,2}/.exec(text.replace(/\?.*/s, ''))?.[0]
  return escape === undefined ? undefined : `${prefix}invalid URL escape ${JSON.stringify(escape)}`
}

function parseCelUrl(text: string): Url {
  const reason = findUrlParseError(text)
  if (reason !== undefined) throw new Error(`URL parse error during conversion from string: ${reason}`)
  return new Url(URL_PATTERN.exec(text) ?? [])
}

/** Percent-encodes the characters that are not allowed in a URL path. */
const getEscapedPath = ({ path }: Url): string =>
  path.replace(/[^A-Za-z0-9\-_.~$&+,/:;=@%!'()*[\]]/gu, (character) => encodeURIComponent(character))

function getQuery({ query }: Url): Readonly<Record<string, readonly string[]>> {
  const parameters: Record<string, string[]> = {}
  for (const pair of query.split('&')) {
    if (pair === '' || pair.includes(';')) continue
    const [key = '', value = ''] = pair.split(/=(.*)/s).map(unescapeQueryComponent)
    setOwnProperty(parameters, key, [...(getOwnProperty(parameters, key) ?? []), value])
  }
  return parameters
}
const unescapeQueryComponent = (text: string): string =>
  tryCall(() => decodeURIComponent(text.replaceAll('+', ' '))) ?? text

const getPort = ({ host }: Url): string => /:(\d*)$/.exec(host)?.[1] ?? ''
const getHostname = ({ host }: Url): string => host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')

const U = 'kubernetes.URL'
export const CEL_URL_LIBRARY: CelLibrary = {
  types: { [U]: Url },
  functions: {
    [`url(string): ${U}`]: parseCelUrl,
    'isURL(string): bool': (text: string) => findUrlParseError(text) === undefined,
    [`${U}.getScheme(): string`]: ({ scheme }: Url) => scheme,
    [`${U}.getHost(): string`]: ({ host }: Url) => host,
    [`${U}.getHostname(): string`]: getHostname,
    [`${U}.getPort(): string`]: getPort,
    [`${U}.getEscapedPath(): string`]: getEscapedPath,
    [`${U}.getQuery(): map<string, list<string>>`]: getQuery,
  },
}
