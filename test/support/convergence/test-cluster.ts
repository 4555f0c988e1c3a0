/**
 * The minimal cluster for a convergence test: etcd, two API servers and, on a separate host, a controller manager with
 * the controller under test and its dependencies. No other component writes, and faults can be injected on each
 * connection.
 */

import { type ActorSpec, type Address, describeActor } from '#actor-model/contract'
import { resolveFeatures } from '#api/versions/features'
import type { ControllerRegistration } from '#client/controller/registration'
import {
  kubeControllerManagerActor,
  type LeaderElectedProcessInput,
} from '#client/leader-election/leader-elected-process'
import { etcdMemberActor } from '#machines/control-plane/etcd/context'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import { buildControllerManagerInput } from '#machines/control-plane/kube-controller-manager/process'
import { reflectorActor } from '#protocol/cache'
import { CLOUD_DISKS_ADDRESS } from '#protocol/cloud'
import { type HostInput, type HostUnitInput, hostActor } from '#protocol/host'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import { Cluster } from '#runtime/cluster/cluster'
import { buildMachineRegistry } from '#runtime/cluster/create'
import {
  type ResolvedClusterOptions,
  resolveClusterOptions,
  toSystemTimes,
} from '#runtime/cluster-state/options/options'
import { listClusterControllers } from '#runtime/cluster-state/topology/controllers'
import { createProcessInputFactories } from '#runtime/cluster-state/topology/processes'
import {
  createHostServiceUnit,
  planCloudHost,
  planExternalHost,
  STATIC_POD_RESTART_POLICY,
} from '#runtime/cluster-state/topology/topology'
import type { ConvergenceTest } from './types.ts'

export const CONTROLLER_MANAGER_ADDRESS = kubeControllerManagerActor.at('manager')
/** The API server that the controller manager writes to. */
export const PRIMARY_APISERVER = kubeApiserverActor.at('cp-1')
/** The second API server, used for user requests and stale reads. */
export const SECONDARY_APISERVER = kubeApiserverActor.at('cp-2')
/** The API server that the reflectors read from. With `both`, reflectors alternate between the two. */
export type ReflectorApiServerChoice = 'primary' | 'secondary' | 'both'

const BOOT_MS = 500
const API_READY_MS = 8_000

/** Boots the test cluster without a controller manager. Each run starts from a fork of it. */
export function bootTestCluster(convergenceTest: ConvergenceTest, seed?: number): Cluster {
  const registrations = [convergenceTest.controller, ...(convergenceTest.dependencies ?? [])]
  const { kubernetesVersion } = convergenceTest
  const release = kubernetesVersion === undefined ? {} : { kubernetesVersion }
  const builtInNames = listClusterControllers(resolveClusterOptions(release)).map(({ descriptor }) => descriptor.name)
  const isBuiltIn = ({ descriptor }: ControllerRegistration): boolean => builtInNames.includes(descriptor.name)
  const options = resolveClusterOptions({
    nodes: convergenceTest.cloud?.instances ?? 0,
    cloud: convergenceTest.cloud?.provider,
    ...release,
    controlPlanes: 2,
    etcd: 1,
    ...(seed !== undefined && { seed }),
    bootTime: BOOT_MS,
    // A built-in controller is already registered; only its machines may have been replaced.
    controllers: registrations.filter((registration) => !isBuiltIn(registration)),
    machines: registrations.filter(isBuiltIn).flatMap(({ machines }) => machines),
    externalSystems: convergenceTest.externalSystems ?? [],
    resources: convergenceTest.resources ?? [],
  })
  const { strict } = options
  const system = new ActorSystem(buildMachineRegistry(options), {
    seed: options.seed,
    ...toSystemTimes(options),
    strict,
    environment: resolveFeatures(options),
  })
  for (const [host, units] of buildControlPlaneUnits(options)) bootHost(system, host, units)
  for (const { name, input } of [
    ...planCloudHost(options, createProcessInputFactories(options)),
    ...planExternalHost(options),
  ])
    bootHost(system, name, input.units)
  const cluster = new Cluster(system, options)
  cluster.run(API_READY_MS)
  return cluster
}

function buildControlPlaneUnits(
  options: ResolvedClusterOptions,
): readonly (readonly [string, readonly HostUnitInput[]])[] {
  const processes = createProcessInputFactories(options)
  const members = [etcdMemberActor.at('cp-1')]
  const etcd = createHostServiceUnit(
    etcdMemberActor.at('cp-1'),
    'etcd',
    processes.etcd('cp-1', members),
    STATIC_POD_RESTART_POLICY,
  )
  const server = (host: string): HostUnitInput =>
    createHostServiceUnit(
      kubeApiserverActor.at(host),
      'kube-apiserver',
      processes.apiserver(host, members),
      STATIC_POD_RESTART_POLICY,
    )
  return [
    ['cp-1', [etcd, server('cp-1')]],
    ['cp-2', [server('cp-2')]],
    ['network', [createHostServiceUnit(CLOUD_DISKS_ADDRESS, 'storage-system', {}, STATIC_POD_RESTART_POLICY)]],
  ]
}

function bootHost(system: ActorSystem, name: string, units: readonly HostUnitInput[]): void {
  const input: HostInput = { bootMs: BOOT_MS, units }
  system.addHost(name, describeActor(hostActor.at(name), 'host', input))
  system.boot(name)
}

/** Starts the controller manager with the controller under test and its dependencies. */
export function startControllerManager(
  { system }: Cluster,
  convergenceTest: ConvergenceTest,
  reads: ReflectorApiServerChoice,
): void {
  const members = [convergenceTest.controller, ...(convergenceTest.dependencies ?? [])].map(
    ({ descriptor }: ControllerRegistration) => descriptor,
  )
  const input = buildControllerManagerInput('manager', PRIMARY_APISERVER, members, { rate: 'unlimited' })
  bootHost(system, 'manager', [
    createHostServiceUnit(
      CONTROLLER_MANAGER_ADDRESS,
      'leading-process',
      configureReflectors(input, reads),
      STATIC_POD_RESTART_POLICY,
    ),
  ])
}

/** Points the reflectors at the chosen API servers and disables the creation of controller ServiceAccounts. */
function configureReflectors(
  input: LeaderElectedProcessInput,
  reads: ReflectorApiServerChoice,
): LeaderElectedProcessInput {
  let count = 0
  const parts = input.leading.filter(({ machine }) => machine !== 'controller-accounts')
  const leading = parts.map((part): ActorSpec => {
    if (part.machine !== 'reflector') return part
    const usesSecondary = reads === 'secondary' || (reads === 'both' && count++ % 2 === 1)
    return usesSecondary ? { ...part, input: { ...(part.input as object), apiserver: SECONDARY_APISERVER } } : part
  })
  return { ...input, leading }
}

/** Returns the reflector address of each resource that the test's controllers watch. */
export const listReflectorAddresses = ({ controller, dependencies = [] }: ConvergenceTest): readonly Address[] =>
  [
    ...new Set(
      [controller, ...dependencies].flatMap(({ descriptor }) => descriptor.caches.map(({ resource }) => resource)),
    ),
  ].map((resource) => reflectorActor.at('manager', 'kube-controller-manager', resource))
