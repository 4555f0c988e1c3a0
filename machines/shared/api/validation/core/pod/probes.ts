/** Validation of container probes and lifecycle handlers. */

import type { core } from '#protocol/objects'
import { type Features, isEnabled } from '../../../versions/features.ts'
import { validatePortName, validatePortNumber } from '../../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateNonNegativeField,
} from '../../field-errors.ts'

type Handler = Omit<core.Probe, 'initialDelaySeconds'> & { readonly sleep?: { readonly seconds: number } }

export function validatePortNumberOrName(errors: ErrorList, field: string, port: number | string | undefined): void {
  addInvalidFieldErrors(
    errors,
    field,
    port,
    typeof port === 'string' ? validatePortName(port) : validatePortNumber(port ?? 0),
  )
}

const HANDLER_TYPES = ['exec', 'httpGet', 'tcpSocket', 'grpc', 'sleep'] as const

/** A probe or lifecycle hook must specify exactly one handler type (`validateHandler`). */
export function validateProbeHandler(
  errors: ErrorList,
  field: string,
  handler: Handler,
  graceSeconds: number | undefined,
  allowsZeroSleep = false,
): void {
  const handlerTypes = HANDLER_TYPES.filter((kind) => handler[kind] !== undefined)
  if (handlerTypes.length === 0) errors.push(fieldRequired(field, 'must specify a handler type'))
  for (const [i, kind] of handlerTypes.entries()) {
    if (i > 0) errors.push(fieldForbidden(`${field}.${kind}`, 'may not specify more than 1 handler type'))
    else validateAction(errors, `${field}.${kind}`, handler, graceSeconds, allowsZeroSleep)
  }
}

function validateAction(
  errors: ErrorList,
  field: string,
  { exec, httpGet, tcpSocket, grpc, sleep }: Handler,
  graceSeconds: number | undefined,
  allowsZeroSleep: boolean,
): void {
  if (exec !== undefined) {
    if ((exec.command ?? []).length === 0) errors.push(fieldRequired(`${field}.command`))
  } else if (httpGet !== undefined) validateHttpGetAction(errors, field, httpGet)
  else if (tcpSocket !== undefined) validatePortNumberOrName(errors, `${field}.port`, tcpSocket.port)
  else if (grpc !== undefined) validatePortNumberOrName(errors, `${field}.port`, grpc.port)
  else if (sleep !== undefined && graceSeconds !== undefined) {
    if (sleep.seconds >= (allowsZeroSleep ? 0 : 1) && sleep.seconds <= graceSeconds) return
    const detail = allowsZeroSleep
      ? `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`
      : `must be greater than 0 and less than terminationGracePeriodSeconds (${graceSeconds}). Enable AllowPodLifecycleSleepActionZeroValue feature gate for zero sleep.`
    errors.push(fieldInvalid(field, sleep.seconds, detail))
  }
}

function validateHttpGetAction(
  errors: ErrorList,
  field: string,
  { path, port, scheme = '', httpHeaders = [] }: core.HTTPGetAction,
): void {
  if (!path) errors.push(fieldRequired(`${field}.path`))
  validatePortNumberOrName(errors, `${field}.port`, port)
  if (scheme !== 'HTTP' && scheme !== 'HTTPS')
    errors.push(fieldNotSupported(`${field}.scheme`, scheme, ['HTTP', 'HTTPS']))
  for (const { name } of httpHeaders) {
    if (!/^[-A-Za-z0-9]+$/.test(name)) errors.push(fieldInvalid(`${field}.httpHeaders`, name, INVALID_HEADER_MESSAGE))
  }
}
const INVALID_HEADER_MESSAGE =
  "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')"

export function validateProbes(
  errors: ErrorList,
  field: string,
  container: core.Container,
  graceSeconds: number | undefined,
): void {
  const { livenessProbe, readinessProbe, startupProbe } = container
  if (livenessProbe !== undefined) {
    validateProbe(errors, `${field}.livenessProbe`, livenessProbe, graceSeconds)
    validateSuccessThreshold(errors, `${field}.livenessProbe`, livenessProbe)
  }
  if (readinessProbe !== undefined) {
    validateProbe(errors, `${field}.readinessProbe`, readinessProbe, graceSeconds)
    const grace = readinessProbe.terminationGracePeriodSeconds
    if (grace !== undefined) {
      errors.push(
        fieldInvalid(
          `${field}.readinessProbe.terminationGracePeriodSeconds`,
          grace,
          'must not be set for readinessProbes',
        ),
      )
    }
  }
  if (startupProbe !== undefined) {
    validateProbe(errors, `${field}.startupProbe`, startupProbe, graceSeconds)
    validateSuccessThreshold(errors, `${field}.startupProbe`, startupProbe)
  }
}

/** Liveness and startup probes require a `successThreshold` of 1. */
function validateSuccessThreshold(errors: ErrorList, field: string, { successThreshold }: core.Probe): void {
  if (successThreshold !== 1) errors.push(fieldInvalid(`${field}.successThreshold`, successThreshold ?? 0, 'must be 1'))
}

function validateProbe(errors: ErrorList, field: string, probe: core.Probe, graceSeconds: number | undefined): void {
  validateProbeHandler(errors, field, probe, graceSeconds)
  for (const name of [
    'initialDelaySeconds',
    'timeoutSeconds',
    'periodSeconds',
    'successThreshold',
    'failureThreshold',
  ] as const) {
    validateNonNegativeField(errors, `${field}.${name}`, probe[name])
  }
  const grace = probe.terminationGracePeriodSeconds
  if (grace !== undefined && grace <= 0) {
    errors.push(fieldInvalid(`${field}.terminationGracePeriodSeconds`, grace, 'must be greater than 0'))
  }
}

export function validateContainerLifecycle(
  errors: ErrorList,
  field: string,
  lifecycle: core.Lifecycle | undefined,
  graceSeconds: number | undefined,
  features: Features,
): void {
  const allowsZeroSleep = isEnabled(features, 'PodLifecycleSleepActionAllowZero')
  if (lifecycle?.postStart !== undefined)
    validateProbeHandler(errors, `${field}.postStart`, lifecycle.postStart, graceSeconds, allowsZeroSleep)
  if (lifecycle?.preStop !== undefined)
    validateProbeHandler(errors, `${field}.preStop`, lifecycle.preStop, graceSeconds, allowsZeroSleep)
}
