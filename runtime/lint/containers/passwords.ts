/** Compares the passwords of a well-known database with those of its clients. The simulated server accepts any. */

import { isCredentialName } from '#base/credentials'
import { splitServiceUrl } from '#base/net/service-url'
import { findDatabaseImage } from '#machines/container/images/databases'
import type { Service } from '#protocol/objects'
import { findServiceByHost, isAddressVariable } from '#runtime/cluster-state/queries/dependencies'
import { getId, getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import type { ContainerSettings } from '#runtime/cluster-state/queries/settings'
import { defineLintRule, type Problem } from '../rule.ts'
import { listAllContainers } from '../view.ts'

interface Credentials {
  readonly user: string | undefined
  readonly password: string | undefined
  /** The variable that has the password. */
  readonly variable: string
}

/** A placeholder, or a template that a script or a pipeline fills in. */
const UNKNOWN_VALUE = /<.*>|\$[({A-Z]|\{\{|%\(|^placeholder$/
const URL_CREDENTIALS = /^[\w+:]+:\/\/([^:/@]+):(.+)@$/

const isKnown = (value: string | undefined): value is string => !!value && !UNKNOWN_VALUE.test(value)
const decodePercents = (text: string): string =>
  text.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))

/** Multi-byte characters are compared by their bytes, as a URL escapes them. */
const isSamePassword = (given: string, expected: string): boolean =>
  [given, decodePercents(given)].some((each) => each.trim() === expected.trim()) ||
  decodePercents(given) === String.fromCharCode(...new TextEncoder().encode(expected))

const getVariables = ({ settings = [] }: ContainerSettings): ReadonlyMap<string, string> =>
  new Map(settings.filter(({ kind }) => kind === 'variable').map(({ name, value }) => [name, value]))

/** Lists the logins in URLs, and in sets of variables such as `DB_HOST`, `DB_USER` and `DB_PASSWORD`. */
function listLogins(client: ContainerSettings): (Credentials & { readonly host: string })[] {
  const variables = getVariables(client)
  return [...variables].flatMap(([name, value]) => {
    if (name.endsWith('HOST')) {
      const findSibling = (...suffixes: string[]) =>
        suffixes.map((suffix) => name.replace(/HOST$/, suffix)).find((each) => variables.has(each)) ?? ''
      const variable = findSibling('PASSWORD', 'PASS')
      const user = variables.get(findSibling('USER', 'USERNAME'))
      return { host: value, user, password: variables.get(variable), variable }
    }
    const { address } = splitServiceUrl(value)
    const [, user, password] = URL_CREDENTIALS.exec(value.slice(0, value.lastIndexOf(address))) ?? []
    return user === undefined ? [] : { host: address, user, password, variable: name }
  })
}

function listAccounts(server: ContainerSettings): Credentials[] {
  const { accounts = [] } = findDatabaseImage(server.container.image ?? '', () => []) ?? {}
  const variables = getVariables(server)
  if (variables.get('POSTGRES_HOST_AUTH_METHOD') === 'trust') return []
  const findSet = (names: readonly string[]): string => names.find((name) => variables.has(name)) ?? ''
  return accounts.map(({ userVariables, defaultUser, passwordVariables }) => {
    const variable = findSet(passwordVariables)
    return { user: variables.get(findSet(userVariables)) ?? defaultUser, password: variables.get(variable), variable }
  })
}

const REDIS_VARIABLE = /redis|cache|broker/i

/** Whether the container has the password, another one for Redis, or an input whose content is not known. */
function mayHavePassword({ workload, settings }: ContainerSettings, password: string): boolean {
  const { metadata, spec } = getTemplatePod(workload)
  const isInjected = Object.keys(metadata.annotations ?? {}).some((key) => key.includes('vault'))
  const mountsSecret = spec.volumes?.some(({ secret, projected, csi }) => secret ?? projected ?? csi)
  if (settings === undefined || isInjected || mountsSecret) return true
  return settings.some(({ kind, name, value }) => {
    if (kind === 'source' || (kind !== 'image' && value.includes(password))) return true
    if (/^rediss?:\/\/.*@|[?&,]password=/.test(value)) return true
    return REDIS_VARIABLE.test(name) && (isCredentialName(name) || /auth/i.test(name) || UNKNOWN_VALUE.test(value))
  })
}

/**
 * Finds a Redis server whose password none of its clients has. One client without it proves nothing, because a container
 * may import the address with a shared ConfigMap and never use it.
 */
function findUnsharedPasswords(containers: readonly ContainerSettings[], services: readonly Service[]): Problem[] {
  return containers.flatMap(({ workload, settings = [] }): Problem | [] => {
    const password = settings.find(({ name }) => name === '--requirepass')?.value
    // A flag without a value is read as `true`, and a variable may expand to nothing.
    if (!password || /^(true|""|\$.*)$/.test(password)) return []
    const pod = getTemplatePod(workload)
    const namesServer = (client: ContainerSettings): boolean =>
      [...getVariables(client)].some(([name, value]) => {
        const isAddress = value.startsWith('redis://') || (REDIS_VARIABLE.test(name) && isAddressVariable(name))
        const host = splitServiceUrl(value).address.replace(/[:/?].*/, '')
        const service = isAddress ? findServiceByHost(host, client.workload.metadata.namespace, services) : undefined
        return service !== undefined && selectsPod(service, pod)
      })
    const clients = containers.filter((each) => each.workload !== workload && namesServer(each))
    if (clients.length === 0 || clients.some((each) => mayHavePassword(each, password))) return []
    return {
      object: getId(workload),
      detail: '--requirepass',
      message: 'its flag --requirepass sets a password, but no container that has its address has a password for it',
      evidence: [...new Set(clients.map((each) => `${getId(each.workload)} has the address`))],
      assumption: 'The clients get their password from the manifests.',
      fix: 'Give the clients the password, from the same key of a Secret as the server.',
    }
  })
}

export const wrongPassword = defineLintRule({
  id: 'wrong-password',
  summary:
    'A container logs in to a well-known database of your manifests with another password than the database has for that user, or no client of Redis has a password although `--requirepass` sets one.',
  severity: 'warning',
  property: 'reachable',
  detect(view) {
    const containers = listAllContainers(view)
    const services = view.reader.list('services') as Service[]
    const accounts = containers.flatMap((server) =>
      listAccounts(server).map((each) => ({ ...each, server: server.workload })),
    )
    const differing = containers.flatMap((client) =>
      listLogins(client).flatMap(({ host, user, password, variable }): Problem | [] => {
        const service = findServiceByHost(host.replace(/[:/?].*/, ''), client.workload.metadata.namespace, services)
        if (service === undefined || !isKnown(user) || !isKnown(password)) return []
        const own = accounts.filter((each) => each.user === user && selectsPod(service, getTemplatePod(each.server)))
        const [account] = own
        const mayMatch = own.some((each) => !isKnown(each.password) || isSamePassword(password, each.password))
        if (account === undefined || mayMatch) return []
        return {
          object: getId(client.workload),
          detail: variable,
          message: `the password in its variable ${variable} differs from ${account.variable} of ${getId(account.server)}`,
          evidence: [`Container ${client.container.name} logs in to ${getId(service)} as the user of that password`],
          assumption:
            'The database has the password of its manifest, and nothing replaces either value before the deployment.',
        }
      }),
    )
    return [...differing, ...findUnsharedPasswords(containers, services)]
  },
  fix: 'Take both passwords from the same key of a Secret. A database that has data keeps its first password.',
})
