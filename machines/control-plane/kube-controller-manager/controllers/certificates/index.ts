/** The controllers that approve, sign and clean up CertificateSigningRequests (pkg/controller/certificates). */
import { SIGNING_REQUESTS } from '#api/authentication/x509'
import type { ControllerDefinition } from '#client/controller/definition'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { csrApprovalMachine } from './approval.ts'
import { csrCleanupMachine, HOUR_MS } from './cleanup.ts'
import { csrSigningMachine } from './signing.ts'

const DEFAULTS: Omit<ControllerDefinition, 'name' | 'object'> = {
  component: 'certificate-controller',
  serviceAccount: 'certificate-controller',
  resource: SIGNING_REQUESTS,
  caches: [{ resource: SIGNING_REQUESTS }],
  workers: 5,
  retries: { baseMs: 200, maxMs: 1_000_000 },
  mapToKeys: (_, { key }) => [key],
}

export const createCsrCleanerRegistration = (resyncPeriodMs: number): ControllerRegistration =>
  defineQueueController(
    {
      ...DEFAULTS,
      name: 'certificatesigningrequest-cleaner',
      object: csrCleanupMachine.id,
      requeueReason: 'the next cleanup of certificate requests',
      resyncPeriodMs,
      // Upstream's first pass finds nothing, because it does not wait for the informer.
      mapToKeys: (_, { key, current }) => [current === undefined ? key : { key, afterMs: 0 }],
    },
    csrCleanupMachine,
  )

export const certificateRegistrations: readonly ControllerRegistration[] = [
  defineQueueController(
    { ...DEFAULTS, name: 'certificatesigningrequest-approving', object: csrApprovalMachine.id },
    csrApprovalMachine,
  ),
  createCsrCleanerRegistration(HOUR_MS),
  defineQueueController(
    { ...DEFAULTS, name: 'certificatesigningrequest-signing', object: csrSigningMachine.id },
    csrSigningMachine,
  ),
]
