/** Validation of Ingresses and IngressClasses (pkg/apis/networking/validation). */

import { parseIpSloppy } from '#base/net/ip-address'
import type { ApiObject, core, networking } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateIp } from '../common/addresses.ts'
import {
  validateDns1123Label,
  validateDns1123Subdomain,
  validateDomainPrefixedPath,
  validatePathSegmentName,
  validatePortName,
  validatePortNumber,
  validateWildcardDns1123Subdomain,
} from '../common/formats.ts'
import { getServiceNameValidator } from '../common/metadata.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  GoLiteral,
} from '../field-errors.ts'

type Reference = Partial<core.TypedLocalObjectReference>
type Backend = networking.IngressBackend
type Path = Partial<networking.HTTPIngressPath>
interface Rule {
  readonly host?: string
  readonly http?: { readonly paths?: readonly Path[] | null }
}
export interface Ingress extends ApiObject {
  readonly spec?: networking.IngressSpec
  readonly status?: networking.IngressStatus
}

const INGRESS_CLASS_ANNOTATION = 'kubernetes.io/ingress.class'

export function validateIngress(errors: ErrorList, ingress: Ingress, features: Features): void {
  validateIngressSpec(errors, ingress, features)
  const annotationClass = ingress.metadata.annotations?.[INGRESS_CLASS_ANNOTATION]
  const specClass = ingress.spec?.ingressClassName
  if (annotationClass !== undefined && specClass !== undefined && annotationClass !== specClass)
    errors.push(
      fieldInvalid(
        `annotations.${INGRESS_CLASS_ANNOTATION}`,
        annotationClass,
        'must match `ingressClassName` when both are specified',
      ),
    )
}

/** Ports upstream's `ValidateIngressLoadBalancerStatus`. */
export function validateIngressStatus(
  errors: ErrorList,
  { status }: Ingress,
  _previous: Ingress,
  features: Features,
): void {
  for (const [i, { ip = '', hostname = '' }] of (status?.loadBalancer?.ingress ?? []).entries()) {
    const childPath = `status.loadBalancer.ingress[${i}]`
    if (ip !== '') validateIp(errors, `${childPath}.ip`, ip, features)
    if (hostname === '') continue
    addInvalidFieldErrors(errors, `${childPath}.hostname`, hostname, validateDns1123Subdomain(hostname))
    if (parseIpSloppy(hostname) !== undefined)
      errors.push(fieldInvalid(`${childPath}.hostname`, hostname, 'must be a DNS name, not an IP address'))
  }
}

/**
 * Validates an Ingress spec. Updates use only this check, so they may have a class annotation that differs from
 * `ingressClassName`.
 */
export function validateIngressSpec(errors: ErrorList, { spec = {} }: Ingress, features: Features): void {
  const { rules = [], defaultBackend, tls = [], ingressClassName } = spec
  if (rules.length === 0 && defaultBackend === undefined) {
    const goValue = new GoLiteral('[]networking.IngressRule(nil)')
    errors.push(fieldInvalid('spec', goValue, 'either `defaultBackend` or `rules` must be specified'))
  }
  if (defaultBackend !== undefined) validateBackend(errors, 'spec.defaultBackend', defaultBackend, features)
  for (const [i, rule] of rules.entries()) validateRule(errors, `spec.rules[${i}]`, rule, features)
  for (const [i, { hosts = [], secretName = '' }] of tls.entries()) {
    for (const [j, host] of hosts.entries()) validateHost(errors, `spec.tls[${i}].hosts[${j}]`, host)
    if (secretName !== '')
      addInvalidFieldErrors(errors, `spec.tls[${i}].secretName`, secretName, validateDns1123Subdomain(secretName))
  }
  if (ingressClassName !== undefined)
    addInvalidFieldErrors(errors, 'spec.ingressClassName', ingressClassName, validateDns1123Subdomain(ingressClassName))
}

const IS_IP = /^(\d{1,3}(\.\d{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]*)$/

function validateRule(errors: ErrorList, field: string, { host = '', http }: Rule, features: Features): void {
  if (host !== '') {
    if (IS_IP.test(host)) errors.push(fieldInvalid(`${field}.host`, host, 'must be a DNS name, not an IP address'))
    else validateHost(errors, `${field}.host`, host)
  }
  if (http === undefined) return
  const paths = http.paths ?? []
  if (paths.length === 0) errors.push(fieldRequired(`${field}.http.paths`))
  for (const [i, path] of paths.entries()) validatePath(errors, `${field}.http.paths[${i}]`, path, features)
}

const validateHost = (errors: ErrorList, field: string, host: string): void =>
  addInvalidFieldErrors(
    errors,
    field,
    host,
    host.includes('*') ? validateWildcardDns1123Subdomain(host) : validateDns1123Subdomain(host),
  )

const INVALID_PATH_SEQUENCES = ['//', '/./', '/../', '%2f', '%2F']
const INVALID_PATH_SUFFIXES = ['/..', '/.']
const PATH_TYPES = ['Exact', 'ImplementationSpecific', 'Prefix']

function validatePath(
  errors: ErrorList,
  field: string,
  { path = '', pathType, backend = {} }: Path,
  features: Features,
): void {
  if (pathType === undefined) {
    errors.push(fieldRequired(`${field}.pathType`, 'pathType must be specified'))
    return
  }
  const isStrict = pathType === 'Exact' || pathType === 'Prefix'
  if (!PATH_TYPES.includes(pathType)) errors.push(fieldNotSupported(`${field}.pathType`, pathType, PATH_TYPES))
  else if (!path.startsWith('/') && (isStrict || path !== ''))
    errors.push(fieldInvalid(`${field}.path`, path, 'must be an absolute path'))
  if (isStrict) {
    for (const part of INVALID_PATH_SEQUENCES)
      if (path.includes(part)) errors.push(fieldInvalid(`${field}.path`, path, `must not contain '${part}'`))
    for (const end of INVALID_PATH_SUFFIXES)
      if (path.endsWith(end)) errors.push(fieldInvalid(`${field}.path`, path, `cannot end with '${end}'`))
  }
  validateBackend(errors, `${field}.backend`, backend, features)
}

function validateBackend(errors: ErrorList, field: string, { resource, service }: Backend, features: Features): void {
  if (resource !== undefined && service !== undefined)
    errors.push(fieldInvalid(field, '', 'cannot set both resource and service backends'))
  else if (resource !== undefined) validateReference(errors, `${field}.resource`, resource)
  else if (service !== undefined) validateServiceBackend(errors, field, service, features)
  else errors.push(fieldInvalid(field, '', 'resource or service backend is required'))
}

function validateServiceBackend(
  errors: ErrorList,
  field: string,
  { name = '', port = {} }: NonNullable<Backend['service']>,
  features: Features,
): void {
  if (name === '') errors.push(fieldRequired(`${field}.service.name`))
  else addInvalidFieldErrors(errors, `${field}.service.name`, name, getServiceNameValidator(features)(name))
  const { name: servicePortName = '', number = 0 } = port
  if (servicePortName !== '' && number !== 0)
    errors.push(fieldInvalid(field, '', 'cannot set both port name & port number'))
  else if (servicePortName !== '')
    addInvalidFieldErrors(errors, `${field}.service.port.name`, servicePortName, validatePortName(servicePortName))
  else if (number !== 0)
    addInvalidFieldErrors(errors, `${field}.service.port.number`, number, validatePortNumber(number))
  else errors.push(fieldRequired(field, 'port name or number is required'))
}

function validateReference(errors: ErrorList, field: string, { apiGroup, kind = '', name = '' }: Reference): void {
  if (apiGroup !== undefined)
    addInvalidFieldErrors(errors, `${field}.apiGroup`, apiGroup, validateDns1123Subdomain(apiGroup))
  for (const [part, value] of Object.entries({ kind, name })) {
    if (value === '') errors.push(fieldRequired(`${field}.${part}`))
    else addInvalidFieldErrors(errors, `${field}.${part}`, value, validatePathSegmentName(value))
  }
}

export interface IngressClass extends ApiObject {
  readonly spec?: networking.IngressClassSpec
}
const MAX_CONTROLLER_LENGTH = 250

export function validateIngressClassUpdate(errors: ErrorList, next: IngressClass, previous: IngressClass): void {
  const controller = next.spec?.controller ?? ''
  if (controller !== previous.spec?.controller)
    errors.push(fieldInvalid('spec.controller', controller, FIELD_IMMUTABLE_MESSAGE))
  validateIngressClass(errors, next)
}

export function validateIngressClass(errors: ErrorList, { spec = {} }: IngressClass): void {
  const { controller = '', parameters } = spec
  if (controller === '') errors.push(fieldRequired('spec.controller'))
  else addInvalidFieldErrors(errors, 'spec.controller', controller, validateDomainPrefixedPath(controller))
  if (controller.length > MAX_CONTROLLER_LENGTH) errors.push(fieldTooLong('spec.controller', MAX_CONTROLLER_LENGTH))
  if (parameters === undefined) return
  validateReference(errors, 'spec.parameters', parameters)
  const { scope, namespace } = parameters
  if (scope === undefined) errors.push(fieldRequired('spec.parameters.scope'))
  else if (scope === 'Namespace') {
    if (namespace === undefined)
      errors.push(fieldRequired('spec.parameters.namespace', "`parameters.scope` is set to 'Namespace'"))
    else addInvalidFieldErrors(errors, 'spec.parameters.namespace', namespace, validateDns1123Label(namespace))
  } else if (scope !== 'Cluster')
    errors.push(fieldNotSupported('spec.parameters.scope', scope, ['Cluster', 'Namespace']))
  else if (namespace !== undefined)
    errors.push(fieldForbidden('spec.parameters.namespace', "`parameters.scope` is set to 'Cluster'"))
}
