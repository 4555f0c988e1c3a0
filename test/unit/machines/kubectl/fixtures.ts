/** API responses and helpers for kubectl tests. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect } from '#actor-model/contract'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { KubectlCommand, KubectlFinished, KubectlOutput } from '#protocol/kubectl'
import { type ApiObject, objectKey } from '#protocol/objects'

export const createKubectlInput = <Command extends KubectlCommand>(command: Command) => ({
  apiserver: 'load-balancer/lb',
  user: { name: 'kubernetes-admin', groups: ['system:masters'] },
  command,
  notify: 'shell/workstation',
})

export const apiSuccess = (object?: unknown, code = 200): ApiResponse => ({
  type: 'api.response',
  code,
  object: object as ApiObject,
})
export const apiListResponse = (...objects: unknown[]): ApiResponse => ({
  type: 'api.response',
  code: 200,
  list: {
    view: 'objects@7',
    resourceVersion: '7',
    objects: SortedMap.of((objects as ApiObject[]).map((object) => [objectKey(object), object] as const)),
  },
})
export const apiFailure = (code: number, reason: string, message: string): ApiResponse => ({
  type: 'api.response',
  code,
  status: { kind: 'Status', apiVersion: 'v1', status: 'Failure', code, reason, message },
})
export const CALL_LOST_EVENT = { type: 'call.lost', channel: '', reason: 'reset' } as const

/** Returns the API request among a step's effects. */
export function getSentRequest(effects: readonly Effect[]): ApiRequest | undefined {
  const effect = effects.find((candidate) => candidate.do === 'call' || candidate.do === 'stream')
  return effect?.event as ApiRequest | undefined
}
/** Returns the exit code and the lines of stdout and then stderr, or undefined if the command has not finished. */
export function getKubectlResult(effects: readonly Effect[]): { code: number; lines: string[] } | undefined {
  const effect = effects.find((candidate) => candidate.do === 'send')
  if (effect === undefined) return undefined
  const finished = effect.event as KubectlFinished
  return { code: finished.exitCode, lines: listLines(finished) }
}
const listLines = ({ stdout, stderr }: KubectlOutput): string[] => `${stdout}${stderr}`.split('\n').slice(0, -1)

const container = { name: 'web', image: 'nginx:1.26' }
export const createDeployment = (metadata: object = {}, spec: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default', uid: 'd1', generation: 1, annotations: {}, ...metadata },
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [container] } },
    ...spec,
  },
})
