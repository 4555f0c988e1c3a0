/** Turns the steps of a scenario into API requests, for both the recorder and the replay. */
import {
  buildCreateRequest,
  buildDeleteRequest,
  buildPatchRequest,
  buildUpdateRequest,
  type ObjectRequestTarget,
} from '#client/requests'
import type { ApiRequest, PatchType } from '#protocol/api'
import { ADMIN_USER } from './scripted-kubelets.ts'
import type { TraceStep } from './trace.ts'

/**
 * Returns undefined for a step that a kubelet performs.
 *
 * @param body The step's object or patch, without placeholders.
 */
export function buildStepRequest(step: TraceStep, target: ObjectRequestTarget, body: unknown): ApiRequest | undefined {
  const { op, subresource, propagationPolicy, gracePeriodSeconds } = step
  const subresourceTarget = subresource === undefined ? target : { ...target, subresource: subresource as never }
  if (op === 'create') return buildCreateRequest(ADMIN_USER, target, body)
  if (op === 'put') return buildUpdateRequest(ADMIN_USER, subresourceTarget, body)
  if (op === 'post') return buildCreateRequest(ADMIN_USER, subresourceTarget, body)
  if (op === 'patch') return buildPatchRequest(ADMIN_USER, subresourceTarget, (step.type ?? 'merge') as PatchType, body)
  if (op === 'scale')
    return buildPatchRequest(ADMIN_USER, { ...target, subresource: 'scale' }, 'merge', {
      spec: { replicas: step.replicas },
    })
  if (op !== 'delete') return undefined
  return buildDeleteRequest(ADMIN_USER, target, {
    ...(propagationPolicy ? { propagationPolicy } : {}),
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
  })
}
