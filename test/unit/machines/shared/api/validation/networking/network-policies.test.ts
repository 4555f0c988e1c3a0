import { expect, test } from 'vitest'
import { validateNetworkPolicy } from '#api/validation/networking/network-policies'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const BAD_CIDR = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
const from = (peer: object) => ({ podSelector: {}, ingress: [{ from: [peer] }] })
const to = (port: object) => ({ podSelector: {}, egress: [{ ports: [port] }] })
const FIELD_PATH = 'spec.ingress[0].from[0]'

test.each<[string, object, readonly string[]]>([
  ['for all pods', { podSelector: {}, policyTypes: ['Ingress', 'Egress'] }, []],
  ['with an ipBlock that has exceptions', from({ ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] } }), []],
  ['with an empty peer', from({}), [`${FIELD_PATH}: Required value: must specify a peer`]],
  [
    'with both ipBlock and podSelector in a peer',
    from({ podSelector: {}, ipBlock: { cidr: '10.0.0.0/8' } }),
    [`${FIELD_PATH}: Forbidden: may not specify both ipBlock and another peer`],
  ],
  [
    'with an invalid CIDR',
    from({ ipBlock: { cidr: 'x' } }),
    [`${FIELD_PATH}.ipBlock.cidr: Invalid value: "x": ${BAD_CIDR}`],
  ],
  [
    'with an exception outside the CIDR',
    from({ ipBlock: { cidr: '10.0.0.0/8', except: ['11.0.0.0/16'] } }),
    [`${FIELD_PATH}.ipBlock.except[0]: Invalid value: "11.0.0.0/16": must be a strict subset of \`cidr\``],
  ],
  ['with a port range', to({ port: 80, endPort: 90, protocol: 'TCP' }), []],
  [
    'with endPort below port',
    to({ port: 80, endPort: 70 }),
    ['spec.egress[0].ports[0].endPort: Invalid value: 80: must be greater than or equal to `port`'],
  ],
  [
    'with endPort and a named port',
    to({ port: 'http', endPort: 70 }),
    ['spec.egress[0].ports[0].endPort: Invalid value: 70: may not be specified when `port` is non-numeric'],
  ],
  [
    'with an unsupported policy type',
    { podSelector: {}, policyTypes: ['Both'] },
    ['spec.policyTypes[0]: Unsupported value: "Both": supported values: "Ingress", "Egress"'],
  ],
])('a NetworkPolicy %s', (_, spec, expected) => {
  expect(collectObjectValidationErrors(validateNetworkPolicy, { spec })).toEqual(expected)
})
