/** Turns the operations of one sequence into requests. */
import { compareStrings } from '#base/collections/compare'
import { isPodReady } from '#client/controller/pod-utils'
import { buildCreateRequest, buildDeleteRequest, buildPatchRequest, buildUpdateRequest } from '#client/requests'
import type { ApiRequest, RequestOptions } from '#protocol/api'
import type { ApiObject, EndpointSlice, Node, Pod } from '#protocol/objects'
import { UUID } from '#runtime/testing/search/placeholders'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import type { Agents } from './agents.ts'
import { buildManifest, type ControlPlane, getSequenceId, send } from './control-plane.ts'
import { KINDS, type Kind, toTarget } from './kinds.ts'
import { FINALIZER, patch, patchSpec, TAINT } from './operations.ts'
import type { Answer, Body, DeleteOperation, NameOrIndex, Operation, WriteOperation } from './types.ts'

const NO_TARGET: Answer = { code: 'no target' }

interface SequenceContext {
  readonly controlPlane: ControlPlane
  readonly agents: Agents
  readonly namespace: string
}

/** Returns the answer if the operation is a single request. */
export async function perform(context: SequenceContext, operation: Operation): Promise<Answer | undefined> {
  switch (operation.do) {
    case 'wait':
      return undefined
    case 'all':
      for (const part of operation.ops) await perform(context, part)
      return undefined
    case 'kubelet':
      context.agents.kubeletModes.set(context.namespace, operation)
      return undefined
    case 'unfinalize':
      await removeFinalizers(context, 'pod')
      await removeFinalizers(context, 'cm')
      return undefined
    case 'ready':
    case 'exit':
    case 'fail': {
      const running = (listObjects(context, 'pod') as Pod[]).filter(({ status }) => status?.phase === 'Running')
      const pod = select(running, operation.name)
      return pod === undefined ? NO_TARGET : context.agents.changeStatus(pod, operation)
    }
    case 'evict':
      return evictPod(context, operation.name)
    case 'taint':
      return setTaint(context, operation.name, operation.effect)
    default:
      return write(context, operation)
  }
}

async function write(context: SequenceContext, operation: WriteOperation | DeleteOperation): Promise<Answer> {
  const name = select(listObjects(context, operation.kind), operation.name)?.metadata.name ?? operation.name
  if (typeof name === 'number') return NO_TARGET
  return send(context.controlPlane, buildRequest(context, operation, name))
}

function buildRequest(context: SequenceContext, operation: WriteOperation | DeleteOperation, name: string): ApiRequest {
  const object = toTarget(operation.kind, { name, namespace: context.namespace })
  if (operation.do === 'delete') {
    const options = { propagationPolicy: operation.policy, gracePeriodSeconds: operation.grace }
    return buildDeleteRequest(ADMIN_USER, object, options as RequestOptions)
  }
  const target = operation.sub === undefined ? object : { ...object, subresource: operation.sub }
  const body = addOwnerReferences(context, operation, name)
  if (operation.do === 'patch') return buildPatchRequest(ADMIN_USER, target, operation.type ?? 'merge', body)
  const manifest = buildManifest(operation.kind, name, body)
  if (operation.do === 'create') return buildCreateRequest(ADMIN_USER, target, manifest)
  if (operation.do === 'replace') return buildUpdateRequest(ADMIN_USER, target, manifest)
  const options = { fieldManager: 'deployer', force: operation.force ?? true }
  return { ...buildPatchRequest(ADMIN_USER, target, 'apply', manifest), options }
}

function addOwnerReferences(context: SequenceContext, operation: WriteOperation, ownName: string): Body {
  const { body, owners } = operation
  if (owners === undefined) return body
  const references = new Map<string | undefined, object>()
  for (const { kind, name: ownerName, block, controller } of owners) {
    const others = listObjects(context, kind).filter(
      ({ metadata }) => kind !== operation.kind || metadata.name !== ownName,
    )
    const owner = select(others, ownerName)
    if (owner === undefined) continue
    const { name, uid } = owner.metadata
    references.set(uid, { ...KINDS[kind].typeMeta, name, uid, blockOwnerDeletion: block, controller })
  }
  const ownerReferences = [...references.values()]
  if (operation.twice) ownerReferences.push(...ownerReferences.slice(0, 1))
  return { ...body, metadata: { ...body.metadata, ownerReferences } }
}

async function evictPod(context: SequenceContext, podName: NameOrIndex): Promise<Answer> {
  const pod = select(listObjects(context, 'pod'), podName)
  if (pod === undefined) return NO_TARGET
  const metadata = { name: pod.metadata.name, namespace: context.namespace }
  const target = { ...toTarget('pod', metadata), subresource: 'eviction' } as const
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata }
  return send(context.controlPlane, buildCreateRequest(ADMIN_USER, target, eviction))
}

/** Without an effect, removes the taint. */
async function setTaint(context: SequenceContext, name: string, effect: string | undefined): Promise<Answer> {
  const node: Node | undefined = select(listObjects(context, 'node'), name)
  if (node === undefined) return NO_TARGET
  const taints: object[] = (node.spec?.taints ?? []).filter(({ key }) => key !== TAINT.key)
  if (effect !== undefined) taints.push({ ...TAINT, effect })
  return write(context, patchSpec('node', name, { taints }))
}

async function removeFinalizers(context: SequenceContext, kind: Kind): Promise<void> {
  const body = { metadata: { '$deleteFromPrimitiveList/finalizers': [FINALIZER] } }
  for (const { metadata } of listObjects(context, kind))
    if (metadata.finalizers?.includes(FINALIZER))
      await write(context, { ...patch(kind, metadata.name, body), type: 'strategic' })
}

function listObjects({ controlPlane, namespace }: SequenceContext, kind: Kind): ApiObject[] {
  return controlPlane
    .list(kind)
    .filter(({ metadata }) => getSequenceId(metadata) === namespace && metadata.name !== 'kube-root-ca.crt')
}

function select<T extends ApiObject>(objects: readonly T[], name: NameOrIndex): T | undefined {
  if (typeof name === 'string') return objects.find(({ metadata }) => metadata.name === name)
  return objects.toSorted((a, b) => compareStrings(getSortKey(a), getSortKey(b)))[name % objects.length]
}

/** Orders objects by their state and never by a random name, so that an index picks alike on both control planes. */
function getSortKey(object: ApiObject): string {
  const { metadata } = object
  const { spec, status } = object as Partial<Pod>
  const hasRandomName = metadata.name.slice(0, -5) === metadata.generateName
  return JSON.stringify([
    metadata.deletionTimestamp !== undefined,
    hasRandomName ? metadata.generateName : metadata.name.replace(UUID, ''),
    spec?.affinity,
    spec?.nodeName,
    metadata.labels?.['app'],
    metadata.ownerReferences?.length,
    status?.phase,
    isPodReady(object as Pod),
    metadata.finalizers,
    (object as EndpointSlice).ports?.map(({ name, protocol, port }) => [name, protocol, port]),
    metadata.creationTimestamp,
    status?.containerStatuses?.[0]?.restartCount,
    // Equal objects are picked at random. By name, the pick would always be the first victim of a simulated controller.
    metadata.uid,
  ])
}
