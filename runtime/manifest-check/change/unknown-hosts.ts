/** The base version is assumed to work, so unknown hosts that its pods wait for are treated as external hosts. */

import type { LocatedManifest } from '#manifests/problems'
import { diagnose } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import type { ShouldStopWaiting } from '../deployed-application.ts'

/** Limits the retries: each attempt reveals one host per pod, and a script can generate any number of hosts. */
const MAX_INSTALL_ATTEMPTS = 8

/** Deploys the base with more and more external hosts, until no pod waits for an unknown one. */
export function deployWithExternalHosts<T>(
  base: readonly LocatedManifest[],
  deploy: (hosts: string[], shouldStopWaiting: ShouldStopWaiting) => T,
): T {
  // The name of a Service of the base may resolve later, or be a mistake, so it is no external host.
  const services = base.map(({ object }) => object).filter(({ kind }) => kind === 'Service')
  const needed = new Set<string>()
  for (let count = 1; ; count++) {
    const hosts = [...needed]
    const result = deploy(hosts, (cluster, { object, pods, problem }) => {
      if (problem === undefined || count === MAX_INSTALL_ATTEMPTS) return false
      const unknown = pods
        .flatMap((pod) => diagnose(createLiveReader(cluster), pod))
        .filter(({ failure, awaited }) => failure?.error === 'unknown-host' && awaited === undefined)
        .flatMap(({ destination }) => destination?.split(':')[0] || [])
        .filter((host) => !hosts.includes(host) && !findServiceByHost(host, object.metadata.namespace, services))
      for (const host of unknown) needed.add(host)
      return unknown.length > 0
    })
    if (needed.size === hosts.length) return result
  }
}
