/** Edits the manifest directories of running nodes. */

import * as v from 'valibot'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { expecting, openObject } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import type { ApiProfile } from '#api/schema/schema'
import type { KubeletContext } from '#machines/node/kubelet/kubelet'
import { kubeletActor } from '#protocol/kubelet'
import { objectKey } from '#protocol/objects'
import type { StaticPodManifestChanged } from '#protocol/static-pods'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { parseNodeName } from '../names/node-name.ts'
import { type NamespaceOptions, type ObjectReference, parseObjectName } from '../names/object-name.ts'
import { parseNameOptions } from '../names/query-arguments.ts'
import { type AwaitPrecondition, PreconditionError } from '../precondition.ts'
import { readContext } from '../queries/actor-context.ts'
import type { Manifest, UntypedManifest } from '../queries/resource-types.ts'
import { getPodResource, parseStaticPod } from './static-pods.ts'

const manifestSchema = v.union([v.string(), openObject()], expecting('YAML text or an object'))

/**
 * The directory /etc/kubernetes/manifests of each node. Changes take effect as simulated time advances, and survive reboots.
 *
 * @example
 * cluster.staticPods.write('node-1', podYaml) // a Pod named `web` appears as `web-node-1`
 * cluster.staticPods.remove('node-1', 'web')
 */
export class StaticPodManifests {
  static {
    const internal = ['awaitPrecondition', 'getKubelet', 'notify', 'profile', 'system']
    refuseUnknownMembers(StaticPodManifests.prototype, 'staticPods', { internal })
  }

  private readonly system: ActorSystem
  private readonly profile: ApiProfile
  private readonly awaitPrecondition: AwaitPrecondition

  /** @internal */
  constructor(system: ActorSystem, profile: ApiProfile, awaitPrecondition: AwaitPrecondition) {
    this.system = system
    this.profile = profile
    this.awaitPrecondition = awaitPrecondition
  }

  /**
   * Adds a manifest, or replaces the one with the same namespace and name.
   *
   * @throws {UsageError} When the manifest is not one valid Pod, or the node's kubelet is not running.
   */
  write<V extends string = never>(host: ObjectReference, manifest: string | Manifest | UntypedManifest<V>): void {
    checkArguments('staticPods.write(node, manifest)', arguments, [v.unknown(), manifestSchema])
    const node = parseNodeName(host, { call: 'staticPods.write', profile: this.profile })
    this.awaitPrecondition(() => this.getKubelet(node))
    const { pod, gatedFields } = parseStaticPod(manifest, node, this.profile.features)
    this.notify(node, {
      type: 'manifest.changed',
      key: objectKey(pod),
      pod,
      notes: gatedFields.map(recordSimulatorAssumption),
    })
  }

  /**
   * @param pod The name in the manifest, such as `'web'`, or the pod itself, such as `'web-node-1'`.
   * @param options.namespace Default `'default'`, as for the kubelet. The cluster option `namespace` does not apply.
   * @throws {UsageError} When the kubelet is not running or has not read such a manifest.
   */
  remove(host: ObjectReference, pod: ObjectReference, options?: NamespaceOptions): void {
    rejectExtraArguments('staticPods.remove(node, name, options)', arguments)
    const context = { call: 'staticPods.remove', profile: this.profile }
    const node = parseNodeName(host, context)
    const pods = getPodResource(this.profile.features)
    const { name, namespace = 'default' } = parseObjectName(pod, {
      ...context,
      namespace: parseNameOptions(context.call, options),
      defaultResource: pods,
      allowedResources: [pods],
    })
    const { staticPods } = this.awaitPrecondition(() => this.getKubelet(node))
    const keyByManifest = `${namespace}/${name}-${node}`
    const keyByMirrorPod = `${namespace}/${name}`
    const key = [keyByManifest, keyByMirrorPod].find((each) => staticPods.has(each)) ?? keyByManifest
    if (!staticPods.has(key))
      throw new UsageError(`${node} has no static pod ${key}; it has: ${staticPods.keys().join(', ') || 'none'}`)
    this.notify(node, { type: 'manifest.changed', key })
  }

  private notify(node: string, event: StaticPodManifestChanged): void {
    this.system.send(kubeletActor.at(node), event)
  }

  private getKubelet(node: string): KubeletContext {
    const context = readContext(this.system, kubeletActor.at(node))
    if (context === undefined)
      throw new PreconditionError(
        `staticPods: no kubelet is running on "${node}"; check the name, or start the kubelet first`,
      )
    return context
  }
}
