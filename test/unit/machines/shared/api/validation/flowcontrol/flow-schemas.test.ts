import { expect, test } from 'vitest'
import { validateFlowSchema } from '#api/validation/flowcontrol/flow-schemas'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const validate = (spec: object, name = 'f') =>
  collectObjectValidationErrors(validateFlowSchema, { metadata: { name }, spec })
const priorityLevelConfiguration = { name: 'workload-low' }
const withRule = (rule: object) => validate({ matchingPrecedence: 100, priorityLevelConfiguration, rules: [rule] })

test('a FlowSchema requires a valid matchingPrecedence and a priority level', () => {
  expect(validate({ matchingPrecedence: 100, priorityLevelConfiguration })).toEqual([])
  expect(validate({ matchingPrecedence: 20_000 })).toEqual([
    'spec.matchingPrecedence: Invalid value: 20000: must not be greater than 10000',
    'spec.priorityLevelConfiguration.name: Required value: must reference a priority level',
  ])
  expect(validate({ matchingPrecedence: 1, priorityLevelConfiguration })).toEqual([
    "spec.matchingPrecedence: Invalid value: 1: only the schema named 'exempt' may have matchingPrecedence 1",
  ])
})
test('a rule requires valid subjects and a resource or non-resource rule', () => {
  expect(withRule({})).toEqual([
    'spec.rules[0].subjects: Required value: subjects must contain at least one value',
    'spec.rules[0]: Required value: at least one of resourceRules and nonResourceRules has to be non-empty',
  ])
  const subjects = [{ kind: 'User', group: { name: 'g' } }, { kind: 'Robot' }]
  expect(withRule({ subjects, nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }] })).toEqual([
    "spec.rules[0].subjects[0].user: Required value: user is required when subject kind is 'User'",
    "spec.rules[0].subjects[0].group: Forbidden: group is forbidden when subject kind is not 'Group'",
    'spec.rules[0].subjects[1].kind: Unsupported value: "Robot": supported values: "Group", "ServiceAccount", "User"',
  ])
})
test('validates wildcards, namespaces and non-resource URLs', () => {
  const subjects = [{ kind: 'Group', group: { name: 'g' } }]
  const resourceRules = [{ verbs: ['*', 'get'], apiGroups: ['*'], resources: ['pods'] }]
  const nonResourceRules = [{ verbs: ['get'], nonResourceURLs: ['/a*', 'b', '/healthz/*'] }]
  expect(withRule({ subjects, resourceRules, nonResourceRules })).toEqual([
    `spec.rules[0].resourceRules[0].verbs: Invalid value: []string{"*", "get"}: if '*' is present, must not specify other verbs`,
    'spec.rules[0].resourceRules[0].namespaces: Required value: resource rules that are not cluster scoped must supply at least one namespace',
    'spec.rules[0].nonResourceRules[0].nonResourceURLs[0]: Invalid value: "/a*": wildcard can only do suffix matching',
    'spec.rules[0].nonResourceRules[0].nonResourceURLs[1]: Invalid value: "b": must start with slash',
  ])
})
