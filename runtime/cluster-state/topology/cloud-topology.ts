/** The inputs of the processes that a cluster with a cloud adds. */

import type { ControllerRegistration } from '#client/controller/registration'
import { toControllerUser } from '#client/controller/service-account'
import type { LeaderElectedProcessInput } from '#client/leader-election/leader-elected-process'
import type { CloudApiInput } from '#machines/cloud/provider/messages'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import { buildControllerManagerInput } from '#machines/control-plane/kube-controller-manager/process'
import type { ApiServerAddress } from '#protocol/api'
import type { CloudProvider } from '#protocol/cloud'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { getCloudInstance, listNodePools, toPoolSettings } from './node-placement.ts'

const PROCESS = { name: 'cloud-controller-manager', user: toControllerUser('cloud-controller-manager') }

export const buildCloudControllerManagerInput = (
  host: string,
  controllers: readonly ControllerRegistration[],
  { controllerRate }: ResolvedClusterOptions,
): LeaderElectedProcessInput =>
  buildControllerManagerInput(
    host,
    kubeApiserverActor.at(host),
    controllers.map(({ descriptor }) => descriptor),
    { rate: controllerRate, process: PROCESS },
  )

export const buildCloudApiInput = (
  { name, spot, throttlingError = 'rate limit exceeded' }: CloudProvider,
  hosts: readonly string[],
  apiserver: ApiServerAddress,
  options: ResolvedClusterOptions,
): CloudApiInput => ({
  provider: name,
  spot,
  throttlingError,
  apiserver,
  initialInstances: hosts.map((host) => getCloudInstance(options, host)),
  pools: listNodePools(options).map(toPoolSettings),
})
