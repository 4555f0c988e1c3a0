/** The faults of zones, instances and the cloud API, which are part of `cluster.faults`. */
import type { CloudApiContext } from '#cloud/provider/cloud-api'
import {
  type CloudApiFailure,
  type CloudCommand,
  getInstanceAddress,
  type InstanceCommand,
} from '#cloud/provider/messages'
import { CLOUD_API_ADDRESS, CLOUD_CALLS } from '#protocol/cloud'
import {
  addWorker,
  type ClusterHosts,
  destroyWorker,
  listWorkers,
  requireWorker,
  requireZone,
  sendCloudCommand,
} from './topology/node-membership.ts'
import { getNodePlacement } from './topology/node-placement.ts'
import { listControlPlaneHosts } from './topology/topology.ts'
import { UsageError } from './usage-error.ts'

/** Each method throws a `UsageError` if its node or zone is unknown. All but the zone faults need the `cloud` option. */
export class CloudFaultInjector {
  private readonly hosts: ClusterHosts

  constructor(hosts: ClusterHosts) {
    this.hosts = hosts
  }

  /**
   * Powers off all hosts of a zone until `restoreZone` is called. A cloud still reports their instances as running, and
   * fails calls for the zone's disks. A cluster's only control plane host is spared, like a managed control plane.
   *
   * @param zone One of `cluster.zones`.
   */
  zoneOutage(zone: string): void {
    for (const host of this.listZoneHosts(zone)) this.hosts.system.operate({ op: 'powerOff', host })
    sendCloudCommand(this.hosts, { type: 'cloud.failZone', zone })
  }
  /** Ends a zone outage. Stopped instances stay off. */
  restoreZone(zone: string): void {
    for (const host of this.listZoneHosts(zone))
      if (!this.isInstanceOff(host)) this.hosts.system.operate({ op: 'powerOn', host })
    sendCloudCommand(this.hosts, { type: 'cloud.restoreZone', zone })
  }
  /** Stops a worker's instance abruptly. Unlike with `powerOff`, the cloud reports it as shut down. */
  stopInstance(node: string): void {
    this.controlInstance(node, 'instance.stop')
  }
  /** Starts a stopped instance. Its host boots 30 s later. */
  startInstance(node: string): void {
    this.controlInstance(node, 'instance.start')
  }
  /** Deletes a worker's instance without warning. Its Node is deleted once it is no longer Ready. */
  deleteInstance(node: string): void {
    this.requireCloud()
    this.launchReplacement(node)
    destroyWorker(this.hosts, node)
  }
  /** Reclaims a worker's instance as a spot instance, after the provider's notice period. */
  interruptSpot(node: string): void {
    this.controlInstance(node, 'instance.interrupt')
    this.launchReplacement(node)
  }
  /**
   * Makes calls to the cloud API fail, by default all of them until `restoreCloudApi` is called.
   *
   * @example
   * cluster.faults.failCloudApi({ call: 'EnsureLoadBalancer', error: 'quota exceeded', times: 3 })
   */
  failCloudApi({ error = 'service unavailable', ...filter }: Partial<CloudApiFailure> = {}): void {
    const { call, times = 1, retryAfterMs = 1 } = filter
    if (call !== undefined && !CLOUD_CALLS.includes(call))
      throw new UsageError(`there is no cloud call "${call}"; choose from ${CLOUD_CALLS.join(', ')}`)
    if (![times, retryAfterMs].every((value) => Number.isInteger(value) && value > 0))
      throw new UsageError('times and retryAfterMs must be whole numbers from 1 up')
    this.sendToCloud({ type: 'cloud.failApi', failure: { error, ...filter } })
  }
  /** Rejects calls above a rate with the provider's throttling error. A rate of 0, the default, rejects all calls. */
  throttleCloudApi(perSecond = 0): void {
    if (!Number.isFinite(perSecond) || perSecond < 0)
      throw new UsageError('the rate is not a number of calls per second; use for example 0.5')
    this.sendToCloud({ type: 'cloud.throttleApi', perSecond })
  }
  /** Reverts `failCloudApi` and `throttleCloudApi`. */
  restoreCloudApi(): void {
    this.sendToCloud({ type: 'cloud.restoreApi' })
  }

  protected isKeptOffByCloud(host: string): boolean {
    const cloud = this.hosts.system.snapshot(CLOUD_API_ADDRESS)?.context as CloudApiContext | undefined
    return (
      this.isInstanceOff(host) || (cloud?.failedZones ?? []).some((zone) => this.listZoneHosts(zone).includes(host))
    )
  }

  private isInstanceOff(host: string): boolean {
    return this.isInstanceIn(host, 'stopped') || this.isInstanceIn(host, 'pending')
  }

  private listZoneHosts(zone: string): readonly string[] {
    requireZone(this.hosts, zone)
    const { options } = this.hosts
    const controlPlanes = options.controlPlanes === 1 ? [] : listControlPlaneHosts(options)
    return [
      ...controlPlanes.filter((host) => getNodePlacement(options, host).zone === zone),
      ...listWorkers(this.hosts).flatMap((worker) => (worker.zone === zone ? [worker.name] : [])),
    ]
  }

  private isInstanceIn(node: string, state: string): boolean {
    return this.hosts.system.snapshot(getInstanceAddress(node))?.value === state
  }

  /** An interrupted instance has already been replaced. */
  private launchReplacement(node: string): void {
    const { pool, zone } = requireWorker(this.hosts, node)
    if (pool.autoReplace && !this.isInstanceIn(node, 'interrupted')) addWorker(this.hosts, { pool: pool.name, zone })
  }

  private controlInstance(name: string, command: InstanceCommand['type']): void {
    requireWorker(this.hosts, name)
    this.sendToCloud({ type: 'cloud.controlInstance', name, command })
  }

  private sendToCloud(command: CloudCommand): void {
    this.requireCloud()
    sendCloudCommand(this.hosts, command)
  }

  private requireCloud(): void {
    if (this.hosts.options.cloud === undefined)
      throw new UsageError('this fault needs a cloud; set the cloud option (--cloud) to aws, gcp or azure')
    if (this.hosts.system.snapshot(CLOUD_API_ADDRESS) === undefined)
      throw new UsageError('the cloud API is not running; advance virtual time until it has started')
  }
}
