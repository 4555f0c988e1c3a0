/** The CEL libraries that came after Kubernetes 1.32. */
import { CORE_API, type Conversation, matchResources, POLICY_API, type Results } from './conversation.ts'

const ONE_PER_FUNCTION = [
  "isSemver('1.0.0')",
  "semver('v1', true).major() == 1",
  '[1].all(i, v, v > i)',
  '[1].exists(i, v, v > i)',
  '[1].existsOne(i, v, v > i)',
  '[1].exists_one(i, v, v > i)',
  '[1].transformList(i, v, v) == [1]',
  "{'a': 1}.transformMap(k, v, v).size() == 1",
  "{'a': 1}.transformMapEntry(k, v, {k: v}).size() == 1",
  '[1].first().hasValue()',
  '[1].last().hasValue()',
  '[optional.of(1)].unwrapOpt() == [1]',
  'optional.unwrap([optional.of(1)]) == [1]',
  '[1].sort() == [1]',
  '[1].slice(0, 1) == [1]',
  '[1].distinct() == [1]',
  '[1].reverse() == [1]',
  '[[1]].flatten() == [1]',
  'lists.range(1) == [0]',
  '[1].sortBy(x, x) == [1]',
  "!format.dns1123Label().validate('a').hasValue()",
  "jsonpatch.escapeKey('a') == 'a'",
  '[?optional.of(1)] == [1]',
  "{?'a': optional.of(1)} == {'a': 1}",
  '[1].all(i, i, true)',
  '[1].all(i, v, v)',
  "'a'.all(i, v, true)",
  '[1].all(i, v, nope)',
]

/** Which expressions a new policy and a new CRD may contain. */
export const compileNewExpressions: Conversation = async ({ send }) => {
  const results: Results = {}
  for (const expression of ONE_PER_FUNCTION) {
    const spec = { matchConstraints: matchResources(['pods']), validations: [{ expression }] }
    const policy = await send('POST', `${POLICY_API}/validatingadmissionpolicies?dryRun=All`, {
      metadata: { name: 'p' },
      spec,
    })
    const webhook = await send('POST', `${POLICY_API}/validatingwebhookconfigurations?dryRun=All`, {
      metadata: { name: 'w' },
      webhooks: [{ ...WEBHOOK, matchConditions: [{ name: 'c', expression }] }],
    })
    const crd = await send('POST', `${CRDS}?dryRun=All`, buildCrd(expression))
    results[expression] = [policy.code, webhook.code, crd.code].join(' ')
  }
  return results
}

const WEBHOOK = {
  name: 'a.example.test',
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
  clientConfig: { url: 'https://127.0.0.1:1' },
}
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const buildCrd = (rule: string) => ({
  metadata: { name: 'things.example.test' },
  spec: {
    group: 'example.test',
    scope: 'Cluster',
    names: { plural: 'things', kind: 'Thing' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-validations': [{ rule }] } },
      },
    ],
  },
})

const EVALUATED = [
  ...ONE_PER_FUNCTION.slice(0, ONE_PER_FUNCTION.indexOf("jsonpatch.escapeKey('a') == 'a'")),
  ...['1.2', 'v1.2.3', '01.2.3', '1.2.3-01', '1.2.3-0a.1+b.01', '1.2.3-', '1.2.3+', '1.2.3.4', '', ' 1.2.3'].flatMap(
    (text) => [`isSemver('${text}')`, `isSemver('${text}', true)`],
  ),
  "isSemver('1.2-a', true)",
  "semver('1.2').major() == 1",
  "semver('1.2.3').minor() == 2 && semver('1.2.3').patch() == 3",
  "semver('v01.002', true) == semver('1.2.0+build')",
  "semver('1.10.0').isGreaterThan(semver('1.9.0'))",
  "semver('1.0.0-rc.1').isLessThan(semver('1.0.0'))",
  "semver('1.0.0-rc.10').compareTo(semver('1.0.0-rc.9')) == 1",
  "semver('1.0.0-1').compareTo(semver('1.0.0-a')) == -1",
  "semver('1.0.0-a').compareTo(semver('1.0.0-a.0')) == -1",
  "semver(object.data.version).isLessThan(semver('2.0.0'))",
  "object.data.all(k, v, k == 'version' && v == '1.2.3')",
  "object.data.exists(k, v, v == 'other')",
  '[0, 1].all(i, v, 1 / v == 2)',
  '[0, 1].all(i, v, 1 / v == 1)',
  '[0, 1].exists(i, v, 1 / v == 1)',
  '[0, 1].existsOne(i, v, 1 / v == 1)',
  '[1, 1].existsOne(i, v, v == 1)',
  '[[1], [2, 3]].all(i, l, l.all(j, v, v == i + j + 1))',
  '[5, 6, 7].transformList(i, v, i != 1, v + i) == [5, 9]',
  "{'a': 1, 'b': 2}.transformMap(k, v, v > 1, v * 2) == {'b': 4}",
  "['a', 'b'].transformMapEntry(i, v, {v: i}) == {'a': 0, 'b': 1}",
  "['a', 'a'].transformMapEntry(i, v, {v: i}).size() == 1",
  "['a', 'b'].transformMap(i, v, v + v)[1] == 'bb'",
  "object.data.transformList(k, v, k + '=' + v).join(',') == 'version=1.2.3'",
  '[1, 2].last().value() == 2 && [1, 2].first().value() == 1',
  '[1].filter(x, false).first().hasValue()',
  '[optional.of(1), optional.none()].unwrapOpt() == [1]',
  "[10, 9, 1].sort() == [1, 9, 10] && ['b', 'B', 'a'].sort() == ['B', 'a', 'b']",
  "['ccc', 'a', 'bb'].sortBy(s, s.size()) == ['a', 'bb', 'ccc']",
  '[1, 2, 1, 3].distinct().reverse() == [3, 2, 1]',
  '[1, 2, 3].slice(1, 3) == [2, 3]',
  '[1].slice(0, 2) == [1]',
  '[1].slice(1, 0) == [1]',
  '[1].slice(-1, 0) == [1]',
  '[[[1]], [[2], [3]]].flatten(2) == [1, 2, 3]',
  '[[1]].flatten(-1) == [1]',
  'lists.range(3) == [0, 1, 2]',
  'lists.range(2000000).size() > 0',
]

/** The result of each expression: true, or the message of its failure. */
export const evaluateExpressions: Conversation = async ({ send, storePolicy, settle }) => {
  const everything = { matchPolicy: 'Equivalent', namespaceSelector: {}, objectSelector: {} }
  const matchConstraints = { ...everything, ...matchResources(['configmaps']) }
  const validations = EVALUATED.map((expression, i) => ({ expression, message: `false ${i}` }))
  const policy = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: 'cel' },
    spec: { failurePolicy: 'Fail', matchConstraints, validations },
  }
  await storePolicy(policy)
  await send('POST', `${POLICY_API}/validatingadmissionpolicybindings`, {
    metadata: { name: 'cel' },
    spec: { policyName: 'cel', validationActions: ['Warn'], matchResources: { objectSelector: { matchLabels: CEL } } },
  })
  await settle()
  const { code, warnings } = await send('POST', `${CORE_API}/configmaps`, {
    metadata: { name: 'cel', labels: CEL },
    data: { version: '1.2.3' },
  })
  const failures = warnings.map((warning) =>
    warning.replace(/^.*?'cel': /, '').replace(/^false (\d+)$/, (_, i) => `false: ${EVALUATED[Number(i)]}`),
  )
  return { code, failures }
}
const CEL = { case: 'cel' }
