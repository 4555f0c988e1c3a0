/** Messages that change the simulated cloud from outside: new instances and faults. */

import { defineActor } from '#actor-model/contract'
import type { ApiServerAddress } from '#protocol/api'
import { CLOUD_HOST, type CloudInstance, type CloudProvider, type CloudServiceProtocol } from '#protocol/cloud'
import type { KubectlFinished } from '#protocol/kubectl'
import type { Packet, PacketReply } from '#protocol/packet'
import type { NodePoolSettings } from './node-pool/messages.ts'
import type { LoadBalancerSpec } from './targets.ts'

export const DEFAULT_LAUNCH_TIME_MS = 30_000

export interface InstanceCommand {
  readonly type: 'instance.stop' | 'instance.start' | 'instance.delete' | 'instance.interrupt'
}

export type CloudCommand =
  | { readonly type: 'cloud.createInstance'; readonly instance: CloudInstance }
  | {
      readonly type: 'cloud.controlInstance'
      readonly name: string
      readonly command: InstanceCommand['type']
      /** Set if a deletion also lowers the target size of the instance's pool, so that nothing replaces the instance. */
      readonly shrinksPool?: true
    }
  | { readonly type: 'cloud.failLaunches'; readonly pool: string; readonly error?: string | undefined }
  | { readonly type: 'cloud.restoreLaunches'; readonly pool: string }
  | { readonly type: 'cloud.failZone'; readonly zone: string }
  | { readonly type: 'cloud.restoreZone'; readonly zone: string }
  | { readonly type: 'cloud.throttleApi'; readonly perSecond: number }
  | { readonly type: 'cloud.restoreApi' }

/** Names the state that a command sets. A command replaces the earlier one with the same key. */
export function getCloudCommandKey(command: CloudCommand): string {
  switch (command.type) {
    case 'cloud.createInstance':
      return `creation ${command.instance.name}`
    case 'cloud.controlInstance':
      if (command.command === 'instance.stop' || command.command === 'instance.start') return `power ${command.name}`
      return `${command.command} ${command.name}`
    case 'cloud.failZone':
    case 'cloud.restoreZone':
      return `zone ${command.zone}`
    case 'cloud.failLaunches':
    case 'cloud.restoreLaunches':
      return `launches ${command.pool}`
    default:
      return 'rate limit'
  }
}

/** Describes a command for timelines. Returns undefined for any other event. */
export function formatCloudCommand(event: { readonly type: string }): string | undefined {
  const command = event as CloudCommand
  switch (command.type) {
    case 'cloud.controlInstance':
      if (command.command === 'instance.interrupt') return `interrupt spot instance ${command.name}`
      return `${command.command.replace('instance.', '')} instance ${command.name}`
    case 'cloud.failZone':
      return `zone outage ${command.zone}`
    case 'cloud.restoreZone':
      return `restore zone ${command.zone}`
    case 'cloud.failLaunches':
      return `fail launches in pool ${command.pool}`
    case 'cloud.restoreLaunches':
      return `restore launches in pool ${command.pool}`
    case 'cloud.throttleApi':
      return `throttle cloud API to ${command.perSecond} calls per second`
    case 'cloud.restoreApi':
      return 'restore cloud API'
    default:
      return undefined
  }
}

export interface CloudInstanceInput {
  readonly instance: CloudInstance
  readonly isZoneDown: boolean
  readonly launchTimeMs: number
  readonly spot: CloudProvider['spot']
  /** The API server that an interrupted node is drained through. */
  readonly apiserver: ApiServerAddress
}

export interface ZoneStatusChanged {
  readonly type: 'zone.changed'
  readonly isZoneDown: boolean
}

export interface CloudApiInput extends Pick<CloudInstanceInput, 'spot' | 'apiserver'> {
  readonly provider: string
  readonly throttlingError: string
  readonly initialInstances: readonly CloudInstance[]
  readonly pools: readonly NodePoolSettings[]
}

/** A node pool asks for the instance of a new member. */
interface LaunchInstance {
  readonly type: 'cloud.launchInstance'
  readonly instance: CloudInstance
}

export interface LoadBalancerConfigured {
  readonly type: 'loadBalancer.configured'
  readonly spec: LoadBalancerSpec
}

export interface CloudApiProtocol extends Pick<CloudServiceProtocol, 'calls'> {
  readonly machine: 'cloud-api'
  readonly input: CloudApiInput
  readonly events: CloudServiceProtocol['events'] | CloudCommand | LaunchInstance
}
const cloudApiActor = defineActor<CloudApiProtocol>('cloud-api')

export interface CloudInstanceProtocol {
  readonly machine: 'cloud-instance'
  readonly input: CloudInstanceInput
  /** The result of a drain is ignored: the instance is reclaimed either way. */
  readonly events: InstanceCommand | ZoneStatusChanged | KubectlFinished
}
const cloudInstanceActor = defineActor<CloudInstanceProtocol, [host: string, name: string]>('cloud-instance')

export interface CloudLoadBalancerProtocol {
  readonly machine: 'cloud-load-balancer'
  readonly input: LoadBalancerSpec
  readonly events: LoadBalancerConfigured | Packet | PacketReply
}
const cloudLoadBalancerActor = defineActor<CloudLoadBalancerProtocol, [host: string, serviceKey: string]>(
  'cloud-load-balancer',
)

/** The cloud API, typed with the commands that only tests and faults send. */
export const CLOUD_CONTROL_ADDRESS = cloudApiActor.at(CLOUD_HOST)
export const getInstanceAddress = (name: string) => cloudInstanceActor.at(CLOUD_HOST, name)
export const getLoadBalancerAddress = (serviceKey: string) => cloudLoadBalancerActor.at(CLOUD_HOST, serviceKey)
