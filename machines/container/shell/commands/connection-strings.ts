/** Reads the server from the connection strings of database clients. */

/** A part that the string does not give is absent. */
export interface ServerAddress {
  readonly host?: string
  readonly port?: string
}

const SERVER_URL = /^(\w+):\/\/(?:[^@/]*@)?([\w.-]*)(?::(\d+))?(?:[/?][^@]*)?$/

/** Returns undefined unless the URL has one of the schemes and at most one plain host. */
export function parseServerUrl(url: string, schemes: readonly string[]): ServerAddress | undefined {
  const [, scheme = '', host, port] = SERVER_URL.exec(url) ?? []
  if (!schemes.includes(scheme)) return undefined
  return { ...(host && { host }), ...(port && { port }) }
}

const POSTGRES_SETTING = /\b(\w+)\s*=\s*(?:'([^']*)'|(\S*))/g

/**
 * Reads libpq's `dbname`, which is a URL, settings such as `host=db port=5433`, or a mere name. Returns undefined if it
 * may choose the server in a way that is not simulated.
 */
export function parsePostgresConnection(text: string): ServerAddress | undefined {
  if (/\b(?:hostaddr|service)\s*=|[?&](?:host|port)=|\\/.test(text)) return undefined
  if (text.includes('://')) return parseServerUrl(text, ['postgres', 'postgresql'])
  const address: { host?: string; port?: string } = {}
  for (const [, key, quoted, plain = ''] of text.matchAll(POSTGRES_SETTING))
    if (key === 'host' || key === 'port') address[key] = quoted ?? plain
  return address
}
