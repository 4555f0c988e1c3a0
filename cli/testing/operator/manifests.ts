/**
 * Splits manifests into an operator's prerequisites and its custom resources, and builds default scenarios for them.
 */

import { toMilliseconds } from '#actor-model/options/duration'
import { CRD_RESOURCE } from '#api/crd/crd'
import { groupDefinitions, listCustomResources } from '#manifests/duplicates'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { WEBHOOK_CONFIGURATIONS } from '#runtime/cluster/install/apply-objects'
import { DEFAULT_WITHIN } from '#runtime/cluster/waits/waiting'
import { RunEndedError } from '#runtime/testing/engine/errors'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { InvalidInputError } from '../../common/errors.ts'
import { applyManifestInput } from '../../input/apply-manifests.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import type { LoadedScenario } from '../test-files/load.ts'
import { OPERATOR_WEBHOOK_ORIGIN } from './protocol.ts'
import { OperatorSession } from './session.ts'

interface WebhookDefinition {
  readonly clientConfig?: { readonly service?: { readonly path?: string } }
}
interface WebhookFields {
  readonly webhooks?: readonly WebhookDefinition[]
  readonly spec?: { readonly conversion?: { readonly webhook?: WebhookDefinition } }
}

function redirectToOperator(holder: WebhookDefinition): object {
  const service = holder.clientConfig?.service
  return service ? { ...holder, clientConfig: { url: OPERATOR_WEBHOOK_ORIGIN + (service.path ?? '/') } } : holder
}

/** Points the webhooks that name a Service at the operator's process, as envtest does. */
function redirectWebhooks(manifest: LocatedManifest): LocatedManifest {
  const { webhooks, spec } = manifest.object as WebhookFields
  const withFields = (fields: object) => ({ ...manifest, object: { ...manifest.object, ...fields } as ApiObject })
  if (WEBHOOK_CONFIGURATIONS.includes(manifest.resource) && webhooks)
    return withFields({ webhooks: webhooks.map(redirectToOperator) })
  const conversion = manifest.resource === CRD_RESOURCE ? spec?.conversion : undefined
  if (!conversion?.webhook) return manifest
  return withFields({
    spec: { ...spec, conversion: { ...conversion, webhook: redirectToOperator(conversion.webhook) } },
  })
}

/** Groups manifests by when they are applied. Webhooks are separate, because they need the operator to be running. */
export function splitOperatorManifests(input: ManifestInput = { manifests: [] }) {
  const all = input.manifests.map(redirectWebhooks)
  const custom = listCustomResources(all)
  const updates = groupDefinitions(custom).flatMap((definitions) => definitions.slice(1))
  const isWebhook = ({ resource }: LocatedManifest): boolean => WEBHOOK_CONFIGURATIONS.includes(resource)
  const toInput = (manifests: readonly LocatedManifest[]): ManifestInput => ({ ...input, manifests })
  return {
    prerequisites: toInput(all.filter((each) => !custom.includes(each) && !isWebhook(each))),
    webhooks: toInput(all.filter(isWebhook)),
    customResources: toInput(custom.filter((each) => !updates.includes(each))),
    /** The updates to apply: every repeated definition of a custom resource is one update. */
    updates: updates.map((update) => toInput([update])),
  }
}

/**
 * Returns the default scenarios, which start once the custom resources exist: do nothing more, delete, delete and
 * recreate, and apply any updates. They are separate because deleting would erase the damage of a creation or an
 * update, and recreating would hide leaked objects. Each adds one step to an earlier one, and its search begins there.
 *
 * @throws {InvalidInputError} When the manifests have no custom resource.
 */
export function listLifecycleScenarios(initialManifests: ManifestInput = { manifests: [] }): LoadedScenario[] {
  const { customResources, updates } = splitOperatorManifests(initialManifests)
  const { manifests } = customResources
  if (manifests.length === 0)
    throw new InvalidInputError(
      'your manifests have no custom resource that the test could create and delete. Pass a CustomResourceDefinition and an object of its kind, or a scenario.',
    )
  const remove: ScenarioBody = ({ cluster }) => {
    settle(cluster)
    for (const manifest of manifests.toReversed()) deleteAndWait(cluster, manifest)
    settle(cluster)
  }
  const recreate: ScenarioBody = (context) => {
    remove(context)
    applyManifestInput(context.cluster, customResources)
    settle(context.cluster)
  }
  const change: ScenarioBody = ({ cluster }) => {
    for (const update of updates) {
      settle(cluster)
      applyManifestInput(cluster, update)
    }
    settle(cluster)
  }
  const targets = manifests.length === 1 ? manifests.map(getManifestId).join() : `${manifests.length} custom resources`
  const shared = { options: {}, file: '', initialManifests }
  return [
    { ...shared, name: `create ${targets}`, body: ({ cluster }) => settle(cluster) },
    { ...shared, name: `create and delete ${targets}`, body: remove },
    { ...shared, name: `create, delete and recreate ${targets}`, body: recreate },
    ...(updates.length > 0 ? [{ ...shared, name: `create and change ${targets}`, body: change }] : []),
  ]
}

/**
 * Waits until the operator is idle. This counts as an assertion, because it fails if the operator exits or stays busy.
 */
function settle({ clock }: Cluster): void {
  if (!(clock.peer instanceof OperatorSession)) return
  clock.checkedWaits++
  clock.peer.settler.settle()
}

function deleteAndWait(cluster: Cluster, { resource, object }: LocatedManifest): void {
  const { name, namespace = 'default' } = object.metadata
  const isGone = () => cluster.reader.find(resource, name, namespace) === undefined
  // The garbage collector may already have deleted the object with its owner.
  if (!isGone()) cluster.kubectl.delete(`${resource}/${name}`, { namespace, wait: false })
  cluster.clock.checkedWaits++
  if (!cluster.clock.advance(isGone, { withinMs: toMilliseconds(DEFAULT_WITHIN) }))
    throw createDeletionError(cluster, { resource, object })
}

function createDeletionError({ reader }: Cluster, manifest: LocatedManifest): RunEndedError {
  const { name, namespace } = manifest.object.metadata
  const { finalizers = [] } = reader.find(manifest.resource, name, namespace)?.metadata ?? {}
  const object = getManifestId(manifest)
  return new RunEndedError('failed', {
    kind: 'wait',
    property: 'a deleted custom resource goes away',
    object,
    message: `${object} still exists ${DEFAULT_WITHIN} after it was deleted`,
    details: finalizers.map((finalizer) => `it has the finalizer ${finalizer}`),
  })
}
