/** Validation of NetworkPolicies (`ValidateNetworkPolicySpec` in pkg/apis/networking/validation). */

import { getNetworkBaseAddress, isSameIpAddress, parseCidrSloppy } from '#base/net/ip-address'
import type { ApiObject, networking } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateCidr } from '../common/addresses.ts'
import { validatePortName, validatePortNumber } from '../common/formats.ts'
import { validateLabelSelector } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'

type Port = networking.NetworkPolicyPort
type IpBlock = Partial<networking.IPBlock>
type Peer = networking.NetworkPolicyPeer
export interface NetworkPolicy extends ApiObject {
  readonly spec?: Partial<networking.NetworkPolicySpec>
}

const POLICY_TYPES = ['Ingress', 'Egress']

export function validateNetworkPolicy(errors: ErrorList, { spec = {} }: NetworkPolicy, features: Features): void {
  const { podSelector, ingress = [], egress = [], policyTypes = [] } = spec
  validateLabelSelector(errors, 'spec.podSelector', podSelector)
  for (const [i, { ports, from }] of ingress.entries())
    validateRule(errors, `spec.ingress[${i}]`, ports, 'from', from, features)
  for (const [i, { ports, to }] of egress.entries())
    validateRule(errors, `spec.egress[${i}]`, ports, 'to', to, features)
  if (policyTypes.length > POLICY_TYPES.length) {
    const goValue = new GoLiteral(
      `[]networking.PolicyType{${policyTypes.map((type) => JSON.stringify(type)).join(', ')}}`,
    )
    errors.push(fieldInvalid('spec.policyTypes', goValue, 'may not specify more than two policyTypes'))
    return
  }
  for (const [i, type] of policyTypes.entries())
    if (!POLICY_TYPES.includes(type)) errors.push(fieldNotSupported(`spec.policyTypes[${i}]`, type, POLICY_TYPES))
}

function validateRule(
  errors: ErrorList,
  field: string,
  ports: readonly Port[] = [],
  peersField: string,
  peers: readonly Peer[] = [],
  features: Features,
) {
  for (const [i, port] of ports.entries()) validatePort(errors, `${field}.ports[${i}]`, port)
  for (const [i, peer] of peers.entries()) validatePeer(errors, `${field}.${peersField}[${i}]`, peer, features)
}

const PROTOCOLS = ['TCP', 'UDP', 'SCTP']

function validatePort(errors: ErrorList, field: string, { port, endPort, protocol }: Port): void {
  if (protocol !== undefined && !PROTOCOLS.includes(protocol))
    errors.push(fieldNotSupported(`${field}.protocol`, protocol, PROTOCOLS))
  if (port === undefined) {
    if (endPort !== undefined)
      errors.push(fieldInvalid(`${field}.endPort`, endPort, 'may not be specified when `port` is not specified'))
  } else if (typeof port === 'string') {
    if (endPort !== undefined)
      errors.push(fieldInvalid(`${field}.endPort`, endPort, 'may not be specified when `port` is non-numeric'))
    addInvalidFieldErrors(errors, `${field}.port`, port, validatePortName(port))
  } else {
    addInvalidFieldErrors(errors, `${field}.port`, port, validatePortNumber(port))
    if (endPort === undefined) return
    if (endPort < port) errors.push(fieldInvalid(`${field}.endPort`, port, 'must be greater than or equal to `port`'))
    addInvalidFieldErrors(errors, `${field}.endPort`, endPort, validatePortNumber(endPort))
  }
}

function validatePeer(
  errors: ErrorList,
  field: string,
  { podSelector, namespaceSelector, ipBlock }: Peer,
  features: Features,
): void {
  validateLabelSelector(errors, `${field}.podSelector`, podSelector)
  validateLabelSelector(errors, `${field}.namespaceSelector`, namespaceSelector)
  if (ipBlock !== undefined) validateIpBlock(errors, `${field}.ipBlock`, ipBlock, features)
  const hasSelector = podSelector !== undefined || namespaceSelector !== undefined
  if (!hasSelector && ipBlock === undefined) errors.push(fieldRequired(field, 'must specify a peer'))
  if (hasSelector && ipBlock !== undefined)
    errors.push(fieldForbidden(field, 'may not specify both ipBlock and another peer'))
}

function validateIpBlock(
  errors: ErrorList,
  field: string,
  { cidr = '', except = [] }: IpBlock,
  features: Features,
): void {
  if (cidr === '') {
    errors.push(fieldRequired(`${field}.cidr`))
    return
  }
  validateCidr(errors, `${field}.cidr`, cidr, features)
  const range = parseCidrSloppy(cidr)
  if (range === undefined) return
  for (const [i, exceptCidr] of except.entries()) {
    const previousCount = errors.length
    validateCidr(errors, `${field}.except[${i}]`, exceptCidr, features)
    const exceptRange = parseCidrSloppy(exceptCidr)
    const isInside =
      exceptRange !== undefined &&
      exceptRange.prefixLength > range.prefixLength &&
      isSameIpAddress(getNetworkBaseAddress({ ...range, address: exceptRange.address }), getNetworkBaseAddress(range))
    if (errors.length === previousCount && !isInside)
      errors.push(fieldInvalid(`${field}.except[${i}]`, exceptCidr, 'must be a strict subset of `cidr`'))
  }
}
