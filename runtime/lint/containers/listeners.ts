/** Reads from a container's variables and command line where the container is told to listen. */

import type { core } from '#protocol/objects'
import { getArguments } from '#runtime/cluster-state/queries/pod-templates'
import type { Setting } from '#runtime/cluster-state/queries/settings'

export interface Listener {
  readonly kind: 'variable' | 'flag'
  readonly name: string
  readonly port: number
  readonly isLoopback: boolean
  /** Whether the value may be a secret. */
  readonly isHidden: boolean
}

/** The variables from which common frameworks take the port to listen on. */
const PORT_VARIABLES = ['PORT', 'SERVER_PORT', 'HTTP_PORT', 'LISTEN_PORT', 'QUARKUS_HTTP_PORT', 'ASPNETCORE_HTTP_PORTS']
const ADDRESS_VARIABLE = /^(HTTP|(HTTP_)?(LISTEN|BIND))_ADDR(ESS)?$|^ASPNETCORE_URLS$/
const ADDRESS_FLAG = /^--(bind|listen|(web\.)?listen-addr(ess)?)$/
const OWN_ADDRESS = /^(?:\w+:\/\/)?(0\.0\.0\.0|\[::1?\]|127\.0\.0\.1|localhost|[*+]|):(\d+)$/
const LOOPBACK = /^(127\.0\.0\.1|localhost|\[?::1\]?)$/
/** A server whose `--host` and `--port` are its own, and its flags. For another program, they may be those of a peer. */
const SERVER_COMMAND = /(?:^|[\s/])(?:uvicorn|gunicorn|hypercorn|daphne|granian|flask run|fastapi run)\s[^;&|\n]*/
const FLAG = /(?<!\S)(--?[a-z][\w.-]*)[= ]+["']?([^\s"'-][^\s"']*)/g
/** A script that starts a proxy, or anything in the background, may open further ports. */
const SECOND_PROCESS = /(?<![&>])&(?![&>])|\b(nginx|caddy|haproxy|envoy|socat|supervisord)\b/

/** Parses an address such as `:80` or `127.0.0.1:80`. Returns undefined for that of another host. */
export function parseOwnAddress(text: string): Pick<Listener, 'port' | 'isLoopback'> | undefined {
  const [, host = '', port] = OWN_ADDRESS.exec(text) ?? []
  return port === undefined ? undefined : { port: Number(port), isLoopback: LOOPBACK.test(host) }
}

function listFlagListeners(container: core.Container): Listener[] {
  const line = getArguments(container)
    .join(' ')
    .replaceAll('\\\n', ' ')
    .replace(/(?<!\S)#.*/g, '')
  if (SECOND_PROCESS.test(line)) return []
  const server = SERVER_COMMAND.exec(line)?.[0]
  const flags = [...(server ?? line).matchAll(FLAG)].map(([, name = '', value = '']) => ({ name, value }))
  const host = flags.findLast(({ name }) => name === '--host')?.value ?? ''
  const hasOwnPort = server !== undefined || host === '0.0.0.0'
  return flags.flatMap(({ name, value }): Listener | [] => {
    const common = { kind: 'flag', name, isHidden: false } as const
    if (name === '--port' && hasOwnPort && /^\d+$/.test(value))
      return { ...common, port: Number(value), isLoopback: LOOPBACK.test(host) }
    const isAddress = ADDRESS_FLAG.test(name) || (name === '-b' && server !== undefined)
    const address = isAddress ? parseOwnAddress(value) : undefined
    return address === undefined ? [] : { ...common, ...address }
  })
}

export function listListeners(container: core.Container, settings: readonly Setting[]): Listener[] {
  const variables = settings.flatMap(({ kind, name, value, isHidden }): Listener | [] => {
    if (kind !== 'variable') return []
    if (PORT_VARIABLES.includes(name) && /^\d+$/.test(value))
      return { kind, name, isHidden, port: Number(value), isLoopback: false }
    const address = ADDRESS_VARIABLE.test(name) ? parseOwnAddress(value) : undefined
    return address === undefined ? [] : { kind, name, isHidden, ...address }
  })
  return [...variables, ...listFlagListeners(container)]
}

/** Finds the variable in which a Kafka broker advertises nothing but loopback addresses. */
export const findLoopbackAdvertisement = (settings: readonly Setting[]): Setting | undefined =>
  settings.find(
    ({ name, value }) =>
      /^KAFKA_(CFG_)?ADVERTISED_LISTENERS$/.test(name) &&
      value.split(',').every((each) => parseOwnAddress(each.trim())?.isLoopback),
  )
