import { expect, test } from 'vitest'
import { validateIngress, validateIngressClass } from '#api/validation/networking/ingresses'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const backend = { service: { name: 's', port: { number: 80 } } }
const path = (overrides: object) => ({ path: '/', pathType: 'Prefix', backend, ...overrides })
const specWithRule = (host: string, ...paths: readonly object[]) => ({ rules: [{ host, http: { paths } }] })
const ingress = (spec: object, annotations = {}) => ({ metadata: { name: 'i', annotations }, spec })
const FIELD_PATH = 'spec.rules[0].http.paths[0]'

test.each<[string, object, readonly (string | RegExp)[]]>([
  ['that is valid', specWithRule('a.example', path({})), []],
  ['with a wildcard host', specWithRule('*.example', path({})), []],
  [
    'without rules',
    {},
    ['spec: Invalid value: []networking.IngressRule(nil): either `defaultBackend` or `rules` must be specified'],
  ],
  [
    'with an IP address as host',
    specWithRule('192.0.2.1', path({})),
    [/^spec\.rules\[0\]\.host: .*must be a DNS name, not an IP address$/],
  ],
  [
    'with an invalid host',
    specWithRule('A_b', path({})),
    [/^spec\.rules\[0\]\.host: .*a lowercase RFC 1123 subdomain/],
  ],
  ['without paths', specWithRule('a.example'), ['spec.rules[0].http.paths: Required value']],
  [
    'without a pathType',
    specWithRule('a.example', path({ pathType: undefined })),
    [`${FIELD_PATH}.pathType: Required value: pathType must be specified`],
  ],
  [
    'with an unsupported pathType',
    specWithRule('a.example', path({ pathType: 'Regex' })),
    [
      `${FIELD_PATH}.pathType: Unsupported value: "Regex": supported values: "Exact", "ImplementationSpecific", "Prefix"`,
    ],
  ],
  [
    'with .. in a path',
    specWithRule('a.example', path({ path: '/a/../b/..' })),
    [
      `${FIELD_PATH}.path: Invalid value: "/a/../b/..": must not contain '/../'`,
      `${FIELD_PATH}.path: Invalid value: "/a/../b/..": cannot end with '/..'`,
    ],
  ],
  [
    'with a relative path',
    specWithRule('a.example', path({ path: 'a' })),
    [`${FIELD_PATH}.path: Invalid value: "a": must be an absolute path`],
  ],
  [
    'with both a resource and a service backend',
    specWithRule('a.example', path({ backend: { ...backend, resource: { kind: 'K', name: 'n' } } })),
    [`${FIELD_PATH}.backend: Invalid value: "": cannot set both resource and service backends`],
  ],
  [
    'with incomplete backends',
    specWithRule('a.example', path({ backend: {} }), path({ backend: { service: { name: 's', port: {} } } })),
    [
      `${FIELD_PATH}.backend: Invalid value: "": resource or service backend is required`,
      'spec.rules[0].http.paths[1].backend: Required value: port name or number is required',
    ],
  ],
  [
    'with an invalid TLS host',
    { ...specWithRule('a.example', path({})), tls: [{ hosts: ['a b'] }] },
    [/^spec\.tls\[0\]\.hosts\[0\]: Invalid value: "a b"/],
  ],
])('an Ingress %s', (_, spec, expected) => {
  const errors = collectObjectValidationErrors(validateIngress, ingress(spec))
  expect(errors).toEqual(
    expected.map((pattern) => (typeof pattern === 'string' ? pattern : expect.stringMatching(pattern))),
  )
})

test('the class annotation must match ingressClassName', () => {
  const conflicting = ingress(
    { ...specWithRule('a.example', path({})), ingressClassName: 'x' },
    { 'kubernetes.io/ingress.class': 'y' },
  )
  expect(collectObjectValidationErrors(validateIngress, conflicting)).toEqual([
    'annotations.kubernetes.io/ingress.class: Invalid value: "y": must match `ingressClassName` when both are specified',
  ])
})

test('an IngressClass requires a controller and a valid parameters scope', () => {
  expect(collectObjectValidationErrors(validateIngressClass, { spec: {} })).toEqual(['spec.controller: Required value'])
  const parameters = { kind: 'K', name: 'n' }
  const inScope = (overrides: object) => ({
    spec: { controller: 'a.b/c', parameters: { ...parameters, ...overrides } },
  })
  expect(collectObjectValidationErrors(validateIngressClass, inScope({ scope: 'Cluster' }))).toEqual([])
  expect(collectObjectValidationErrors(validateIngressClass, inScope({ scope: 'Namespace' }))).toEqual([
    "spec.parameters.namespace: Required value: `parameters.scope` is set to 'Namespace'",
  ])
  expect(collectObjectValidationErrors(validateIngressClass, inScope({ scope: 'X' }))).toEqual([
    'spec.parameters.scope: Unsupported value: "X": supported values: "Cluster", "Namespace"',
  ])
})
