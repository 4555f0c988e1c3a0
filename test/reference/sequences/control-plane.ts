/** What sequences need from a real or a simulated control plane. */
import { buildCreateRequest } from '#client/requests'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { encodeRequest } from '../controllers/recorder/http.ts'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { KINDS, type Kind, type ObjectName, toTarget } from './kinds.ts'
import type { Answer, Body } from './types.ts'

export const KUBERNETES_VERSION = '1.34'
export const RELEASE = '1.34.3'
export const PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']
/** The clients' rate limit, which is high so that one sequence does not delay another. */
export const CLIENT_QPS = 2_000

export interface ControlPlane {
  /** Returns the control plane's wall-clock time in ms. */
  now(): number
  sleep(durationMs: number): Promise<void>
  sendHttp(
    request: ReturnType<typeof encodeRequest>,
  ): Promise<{ readonly code: number; readonly body: string | Uint8Array }>
  /** Prepares `list`, once every kind is served. */
  watch?(): Promise<void>
  list(kind: Kind): readonly ApiObject[]
  /** Calls `visit` for each item, concurrently if the control plane is real. */
  forEach<T>(items: readonly T[], visit: (item: T) => Promise<unknown>): Promise<void>
}

export async function send(controlPlane: ControlPlane, request: ApiRequest): Promise<Answer> {
  // The user agent names the field manager, which appears in the messages of conflicts.
  const { code, body } = await controlPlane.sendHttp(encodeRequest({ ...request, userAgent: 'user' }))
  if (code < 300) return { code }
  const { message } = JSON.parse(Buffer.from(body).toString()) as { readonly message: string }
  return { code, message }
}

export function buildManifest(kind: Kind, name: string, body: Body) {
  return { ...KINDS[kind].typeMeta, ...body, metadata: { name, ...body.metadata } }
}

/** @throws If the object is refused. */
export async function createObject(
  controlPlane: ControlPlane,
  kind: Kind,
  name: string,
  body: Body = {},
): Promise<void> {
  const request = buildCreateRequest(ADMIN_USER, toTarget(kind, { name }), buildManifest(kind, name, body))
  const { code, message } = await send(controlPlane, request)
  if (code !== 201) throw new Error(`cannot create ${kind} ${name}: ${message}`)
}

export const getSequenceId = ({ namespace, name }: ObjectName): string => namespace ?? name.replace(/-.*/, '')
