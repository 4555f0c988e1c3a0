/** Requests to kube-apiserver and kube-controller-manager 1.32.3, and their results. All keys and tokens are throwaways. */
import type { SigningRequest } from '#api/authentication/x509'
import recording from './recording.json' with { type: 'json' }

export const CERTIFICATE_RECORDING = recording

export const getRecordedSigningRequest = (name: string) =>
  recording.steps.find(({ request }) => request.name === name)?.request.body as SigningRequest
