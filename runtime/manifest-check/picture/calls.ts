/** Finds what a workload calls: the entries of its `dependsOn`, or else the addresses in its settings. */

import { mapValues } from '#actor-model/base/collections'
import { isCredentialName } from '#base/credentials'
import { resolveDependencies } from '#machines/container/dependencies/rules'
import type { ConfigMap, core, Pod, Service } from '#protocol/objects'
import { type ContainerDependency, DEPENDENCY_VARIABLE } from '#protocol/workload'
import type { Cluster } from '#runtime/cluster/cluster'
import { type ConfigurationText, listConfiguration } from '#runtime/cluster-state/queries/configuration'
import { findAddresses, findServiceByHost, isAddressVariable } from '#runtime/cluster-state/queries/dependencies'
import { listContainers } from '#runtime/cluster-state/queries/pod-templates'
import type { SettingSource } from '#runtime/cluster-state/queries/settings'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import { omitCredentials } from '#runtime/lint/references/hosts'
import { listExternalAddresses, type NamedAddress } from '#runtime/testing/engine/warnings/denied-addresses'

export interface Call {
  /** Undefined for an entry of `dependsOn` whose variables give no address. */
  readonly target: NamedAddress | undefined
  /** The variables of such an entry, as in `$(API_URL)`. */
  readonly variables?: string
  readonly isDeclared: boolean
  /** Whether the host comes from a Secret, so that no picture may name it. */
  readonly isSecret: boolean
  /** The settings that may state the port. */
  readonly texts: readonly ConfigurationText[]
}

/** The settings of a container, and the same as if every value of a Secret were empty. */
interface Settings {
  readonly texts: ConfigurationText[]
  readonly publicTexts: ConfigurationText[]
}

const withoutSecrets = ({ reader }: SettingSource): SettingSource => ({
  reader: {
    list: (resource) => reader.list(resource),
    find(resource, name, namespace) {
      const object = reader.find(resource, name, namespace) as ConfigMap | undefined
      if (object === undefined || resource !== 'secrets') return object
      return { ...object, data: mapValues(object.data ?? {}, () => '') }
    },
  },
})

const toVariables = (texts: readonly ConfigurationText[]): Record<string, string> =>
  Object.fromEntries(texts.filter(({ kind }) => kind === 'variable').map(({ name, text }) => [name, text]))

/** `DB_HOSTNAME` is as good as `DB_HOST` for a dashed arrow. No verdict rests on it, as many servers name themselves so. */
const mayNameAddress = (name = ''): boolean => isAddressVariable(name.replace(/(?<=host)[_.-]?name$/i, ''))

function listGuessedCalls(cluster: Cluster, pod: Pod, { texts, publicTexts }: Settings): Call[] {
  const services = cluster.reader.list('services') as Service[]
  const findTargets = (settings: readonly ConfigurationText[]): NamedAddress[] => {
    // A password may look like an address.
    const safe = settings
      .filter(({ name, text }) => !isCredentialName(name) || text.includes('://'))
      .map(omitCredentials)
    const internal = findAddresses(safe, pod, services, [], mayNameAddress).filter(({ isDefault }) => !isDefault)
    return [...internal, ...listExternalAddresses(safe, services, cluster.options.externalHosts)]
  }
  const publicHosts = new Set(findTargets(publicTexts).map(({ host }) => host))
  // A host is public even if its port is in a Secret.
  const isPublic = (host: string): boolean => publicHosts.has(host) || publicTexts.some(({ text }) => text === host)
  return findTargets(texts).map((target) => ({ target, isDeclared: false, isSecret: !isPublic(target.host), texts }))
}

function toDeclaredCall(cluster: Cluster, pod: Pod, container: core.Container, url: string, settings: Settings): Call {
  const variables = toVariables(settings.texts)
  const publicVariables = toVariables(settings.publicTexts)
  const resolve = (values: Record<string, string>) => {
    // `$()` stands for a value that is only a placeholder. In a password, it leaves the address known.
    const filled = mapValues(values, (value) => value.replaceAll('$()', 'placeholder'))
    const target = resolveDependencies([url], filled).declared[0]?.target
    return target !== undefined && 'host' in target ? target : undefined
  }
  const resolved = resolve(variables)
  if (resolved === undefined) {
    const names = Array.from(url.matchAll(DEPENDENCY_VARIABLE), (match) => match[1] as string)
    const readsWholeSecret = container.envFrom?.some(({ secretRef }) => secretRef !== undefined) === true
    const isSecret = names.some((name) =>
      Object.hasOwn(variables, name) ? variables[name] !== publicVariables[name] : readsWholeSecret,
    )
    return {
      target: undefined,
      variables: names.map((name) => `$(${name})`).join(', '),
      isDeclared: true,
      isSecret,
      texts: [],
    }
  }
  const { host, port } = resolved
  const address = `${host}:${port}`
  const service = findServiceByHost(host, pod.metadata.namespace, cluster.reader.list('services') as Service[])
  const isPublic = resolve(publicVariables)?.host === host || Object.values(publicVariables).includes(host)
  return {
    target: { scheme: undefined, host, address, origin: 'dependsOn', service },
    isDeclared: true,
    isSecret: !isPublic,
    texts: [{ kind: 'variable', name: 'URL', origin: 'dependsOn', text: address }],
  }
}

const getUrl = (entry: string | ContainerDependency): string => (typeof entry === 'string' ? entry : entry.url)

export function listCalls(cluster: Cluster, pod: Pod): Call[] {
  return listContainers(pod.spec).flatMap((container) => {
    const object = { ...pod, spec: { ...pod.spec, initContainers: [], containers: [container] } }
    const settings = {
      texts: listConfiguration(cluster, { object }),
      publicTexts: listConfiguration(withoutSecrets(cluster), { object }),
    }
    const { dependsOn } = getUserProfile(cluster, pod, container)
    // Whoever has declared the calls of a container has thereby corrected the guesses.
    if (dependsOn === undefined) return listGuessedCalls(cluster, pod, settings)
    return dependsOn.map((entry) => toDeclaredCall(cluster, pod, container, getUrl(entry), settings))
  })
}
