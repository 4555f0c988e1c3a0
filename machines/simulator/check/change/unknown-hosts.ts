/** The base version is assumed to work, so unknown hosts that its pods wait for are treated as external hosts. */

import { diagnose } from '#cluster-core/diagnosis/diagnose'
import { createLiveReader } from '#cluster-core/diagnosis/live-reader'
import type { LocatedManifest } from '#manifests/problems'
import type { ShouldStopWaiting } from '../deployed-application.ts'

/** Limits the retries: each attempt reveals one host per pod, and a script can generate any number of hosts. */
const MAX_INSTALL_ATTEMPTS = 8

/** Whether the host is a Service of the input, or one of its pods. Such a name may resolve later, or be a mistake. */
const isServiceHost = (host: string, from: string | undefined, manifests: readonly LocatedManifest[]): boolean =>
  manifests.some(({ object: { kind, metadata } }) => {
    const isNamed = (name: string) => `.${host.replace(/\.svc(\..*)?$/, '')}`.endsWith(`.${name}`)
    const isLocal = metadata.namespace === from && isNamed(metadata.name)
    return kind === 'Service' && (isLocal || isNamed(`${metadata.name}.${metadata.namespace}`))
  })

/** Deploys the base with more and more external hosts, until no pod waits for an unknown one. */
export function deployWithExternalHosts<T>(
  base: readonly LocatedManifest[],
  deploy: (hosts: string[], shouldStopWaiting: ShouldStopWaiting) => T,
): T {
  const needed = new Set<string>()
  for (let count = 1; ; count++) {
    const hosts = [...needed]
    const result = deploy(hosts, (cluster, { object, pods, problem }) => {
      if (problem === undefined || count === MAX_INSTALL_ATTEMPTS) return false
      const unknown = pods
        .flatMap((pod) => diagnose(createLiveReader(cluster), pod))
        .filter(({ failure, awaited }) => failure?.error === 'unknown-host' && awaited === undefined)
        .flatMap(({ destination }) => destination?.split(':')[0] || [])
        .filter((host) => !hosts.includes(host) && !isServiceHost(host, object.metadata.namespace, base))
      for (const host of unknown) needed.add(host)
      return unknown.length > 0
    })
    if (needed.size === hosts.length) return result
  }
}
