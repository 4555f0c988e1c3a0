/** Messages that change the simulated cloud from outside: new instances and faults. */
import type { CloudInstance } from '#protocol/cloud'
import type { Address } from '#runtime/contract'

export const getInstanceAddress = (name: string): Address => `cloud-instance/cloud/${name}`
export const getLoadBalancerAddress = (serviceKey: string): Address => `cloud-load-balancer/cloud/${serviceKey}`

export interface InstanceCommand {
  readonly type: 'instance.stop' | 'instance.start' | 'instance.delete' | 'instance.interrupt'
}

export type CloudCommand =
  | { readonly type: 'cloud.createInstance'; readonly instance: CloudInstance }
  | { readonly type: 'cloud.controlInstance'; readonly name: string; readonly command: InstanceCommand['type'] }
  | { readonly type: 'cloud.failZone'; readonly zone: string }
  | { readonly type: 'cloud.restoreZone'; readonly zone: string }
  | { readonly type: 'cloud.throttleApi'; readonly perSecond: number }
  | { readonly type: 'cloud.restoreApi' }

/** Describes a command for timelines. Returns undefined for any other event. */
export function formatCloudCommand(event: { readonly type: string }): string | undefined {
  const command = event as CloudCommand
  switch (command.type) {
    case 'cloud.controlInstance':
      return `${command.command.replace('instance.', '')} instance ${command.name}`
    case 'cloud.failZone':
      return `zone outage ${command.zone}`
    case 'cloud.restoreZone':
      return `restore zone ${command.zone}`
    case 'cloud.throttleApi':
      return `throttle cloud API to ${command.perSecond} calls per second`
    case 'cloud.restoreApi':
      return 'restore cloud API'
    default:
      return undefined
  }
}
