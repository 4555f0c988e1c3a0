/** The `pods/log` subresource: parses PodLogOptions and builds the response. */

import type { PodLogOptions } from '#api/printers/pod-log'
import { findContainerStatus } from '#client/controller/pod-utils'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { Pod } from '#protocol/objects'
import { parseQueryBoolean } from '../request/query.ts'
import type { HttpResponse } from '../types.ts'

const BOOLEAN_PARAMETERS = ['follow', 'previous', 'timestamps']
const INTEGER_PARAMETERS = ['sinceSeconds', 'tailLines', 'limitBytes']
const STRING_PARAMETERS = ['container', 'sinceTime']

export function parsePodLogOptions(query: URLSearchParams): PodLogOptions {
  const options: Record<string, unknown> = {}
  const getParameter = (name: string): string => query.get(name) ?? ''
  for (const name of BOOLEAN_PARAMETERS) if (query.has(name)) options[name] = parseQueryBoolean(getParameter(name))
  for (const name of INTEGER_PARAMETERS)
    if (/^[-+]?\d+$/.test(getParameter(name))) options[name] = Number(getParameter(name))
  for (const name of STRING_PARAMETERS) if (getParameter(name) !== '') options[name] = getParameter(name)
  return options
}

export const createPodLogResponse = (code: number, body: string): HttpResponse => ({
  code,
  headers: { 'content-type': 'text/plain' },
  body,
})

/** Returns whether the container whose log is being followed is still running. */
export function isLogContainerRunning({ object }: ApiResponse, { body }: ApiRequest): boolean {
  const pod = object as Pod | undefined
  const name = ((body ?? {}) as PodLogOptions).container ?? pod?.spec.containers[0]?.name ?? ''
  return findContainerStatus(pod, name)?.state?.running !== undefined
}
