/** Faults that take away what a pod needs: its image, or an API object. */

import * as v from 'valibot'
import type { EventObject } from 'xstate'
import { respond } from '#actor-model/contract'
import { gracePeriodSchema, toGracePeriodSeconds } from '#actor-model/options/parse'
import { parseImageName } from '#api/meta/image-name'
import { matchesImageBehaviour } from '#machines/container/behaviour'
import { RUNTIME_PROFILES } from '#machines/node/container-runtime/profiles'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { CriRequest } from '#protocol/cri'
import { ADMIN_USER } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { getClusterNamespace } from '#runtime/cluster-state/names/default-namespace'
import { splitObjectName } from '#runtime/cluster-state/names/object-name'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import { defineFault, type FaultEffect, type Input, nameSchema, orInPods } from '../definition.ts'
import { choosePods, describePods, listLivePods, POD_FIELDS, requirePods } from '../pod-selector.ts'
import { checkRequestFilter, findResource, requireObjectName } from '../targets.ts'

const DELETE_FIELDS = {
  gracePeriod: v.optional(gracePeriodSchema),
  force: v.optional(v.boolean()),
}
type Deletion = Input<typeof DELETE_FIELDS>

function planDeletion(resource: string, { metadata }: ApiObject, { force, gracePeriod }: Deletion): FaultEffect {
  const { name = '', namespace, uid = '' } = metadata
  const grace = force ? '0s' : gracePeriod
  const options = {
    propagationPolicy: 'Background',
    preconditions: { uid },
    ...(grace !== undefined && { gracePeriodSeconds: toGracePeriodSeconds(grace) }),
  } as const
  const target = { resource, name, ...(namespace && { namespace }) }
  const request: ApiRequest = { type: 'api.request', user: ADMIN_USER, verb: 'delete', ...target, options }
  return {
    target: `object ${uid}`,
    apply: (context) => context.call(getControlPlaneEndpoint(context.options), request),
  }
}

const DELETION = {
  isInstant: true,
  isDestructive: true,
  isAnnounced: true,
  findRejection(response: EventObject): string | undefined {
    if (response.type !== 'api.response') return 'the API server could not be reached'
    const { code, status } = response as ApiResponse
    return code < 300 ? undefined : `the API server responded with ${code}: ${status?.message}`
  },
} as const

const describeDeletion = ({ force }: Deletion, target: string): string => `${force ? 'force-' : ''}delete ${target}`

function locateObject(fault: { object: string; namespace?: string | undefined }, { system }: ClusterHosts) {
  const parts = splitObjectName(fault.object, { call: 'delete', namespace: fault.namespace })
  return { resource: parts.kind ?? '', namespace: parts.namespace ?? getClusterNamespace(system), name: parts.name }
}

const DELETE_OBJECT = defineFault(
  { object: nameSchema, namespace: POD_FIELDS.namespace, ...DELETE_FIELDS },
  {
    ...DELETION,
    summary: 'Deletes an `object` such as `configmap/settings` through the API, as an administrator.',
    positional: ['object'],
    describe: (fault) => describeDeletion(fault, `${fault.object}${fault.namespace ? ` in ${fault.namespace}` : ''}`),
    check(fault, cluster) {
      const { resource, namespace, name } = locateObject(fault, cluster)
      checkRequestFilter({ resource }, cluster)
      const objects = new ObjectReader(cluster.system, cluster.options).list(resource, namespace)
      const names = objects.map(({ metadata }) => metadata.name ?? '')
      requireObjectName(resource, name, names)
    },
    plan(fault, context) {
      const { resource, namespace, name } = locateObject(fault, context)
      const { info } = findResource(context, resource)
      const found = info && new ObjectReader(context.system, context.options).find(info, name, namespace)
      return info && found ? [planDeletion(info.name, found, fault)] : []
    },
  },
)

const DELETE_PODS = defineFault(
  { ...POD_FIELDS, ...DELETE_FIELDS },
  {
    ...DELETION,
    summary: 'With `pods`, deletes `count` of those pods, but not the workload that owns them.',
    positional: ['pods'],
    describe: (fault) => describeDeletion(fault, describePods(fault)),
    check: (fault, cluster) => requirePods(fault, cluster, listLivePods(fault, cluster)),
    plan: (fault, context) =>
      choosePods(fault, listLivePods(fault, context), context).map((pod) => ({
        ...planDeletion('pods', pod, fault),
        pod,
      })),
    pickRandomForPods: ({ pods }) => ({ pods }),
  },
)

export const OBJECT_FAULTS = {
  'fail-image-pull': defineFault(
    { image: v.optional(nameSchema) },
    {
      summary: 'Fails the pulls of images that match the pattern `image`, by default all, as in a registry outage.',
      positional: ['image'],
      isAnnounced: true,
      describe: ({ image }) => `fail the pulls of ${image ?? 'all images'}`,
      interceptor: {
        types: ['cri.request'],
        matches: ({ image = '*' }, request: CriRequest) =>
          (request.call === 'PullImage' || request.call === 'ImageStatus') &&
          matchesImageBehaviour({ image }, parseImageName(request.image).full, ''),
        onRequest(_, { cluster, request, client, number, faultId, perform }) {
          // A container that starts from its node's copy of the image has met the outage too, so the lookup counts.
          if (request.call !== 'PullImage') return true
          const { image } = request
          const error = RUNTIME_PROFILES[cluster.options.runtime].createPullError(image, 'refused')
          perform([respond(client, number, { ...error, faultId })])
          return false
        },
      },
      pickRandomForPods: () => ({}),
    },
  ),

  delete: orInPods(DELETE_OBJECT, DELETE_PODS),
}
