/** MutatingAdmissionPolicies: what is accepted, and what they do to a pod. */
import { CORE_API, type Conversation, matchResources, POLICY_API, type Results } from './conversation.ts'

const POLICIES = `${POLICY_API}/mutatingadmissionpolicies`
const BINDINGS = `${POLICY_API}/mutatingadmissionpolicybindings`

const apply = (expression: string) => ({ patchType: 'ApplyConfiguration', applyConfiguration: { expression } })
const patch = (expression: string) => ({ patchType: 'JSONPatch', jsonPatch: { expression } })
const setLabel = (key: string, value: string) =>
  apply(`Object{metadata: Object.metadata{labels: {'${key}': ${value}}}}`)
const setSpec = (fields: string) => apply(`Object{spec: Object.spec{${fields}}}`)
const mutate = (...mutations: object[]) => ({ mutations })
const BASE = { matchConstraints: matchResources(['pods']), reinvocationPolicy: 'Never' }

const VALIDATED_SPECS: Readonly<Record<string, object>> = {
  empty: { matchConstraints: undefined, reinvocationPolicy: undefined },
  'bad enums': { ...mutate({ patchType: 'Merge' }, {}), failurePolicy: 'x', reinvocationPolicy: 'x' },
  DELETE: { ...mutate(apply('Object{}')), matchConstraints: matchResources(['pods'], ['DELETE']) },
  'other patch type': mutate({ ...apply('Object{}'), patchType: 'JSONPatch' }, patch(' ')),
  'wrong result types': mutate(apply('1'), apply('Object.spec{}'), apply('object'), patch('Object{}'), patch('[]')),
  'unknown type': mutate(apply('Pod{}')),
  'unknown JSONPatch field': mutate(patch("[JSONPatch{op: 'add', to: '/a'}]")),
  'wrong JSONPatch field type': mutate(patch('[JSONPatch{op: 1}]')),
  'params without paramKind': mutate(setLabel('a', 'params.data.a')),
  'unknown variable': mutate(setLabel('a', 'variables.a')),
  'initializer in a variable': { ...mutate(apply('Object{}')), variables: [{ name: 'a', expression: 'Object{}' }] },
  'variable in a condition': {
    ...mutate(apply('Object{}')),
    variables: [{ name: 'a', expression: 'true' }],
    matchConditions: [{ name: 'c', expression: 'variables.a' }],
  },
  'conditional with an empty list': mutate(patch("true ? [] : [JSONPatch{op: 'remove', path: '/a'}]")),
}

export const validateMutatingPolicies: Conversation = async ({ send }) => {
  const results: Results = {}
  const create = async (path: string, spec: object) => {
    const { body } = await send('POST', `${path}?dryRun=All`, { metadata: { name: 'p' }, spec })
    return body.message ?? { spec: body.spec, generation: body.metadata?.['generation'] }
  }
  for (const [title, spec] of Object.entries(VALIDATED_SPECS))
    results[title] = await create(POLICIES, { ...BASE, ...spec })
  results['empty binding'] = await create(BINDINGS, {
    paramRef: {},
    matchResources: matchResources(['pods'], ['DELETE']),
  })
  results['binding defaults'] = await create(BINDINGS, { policyName: 'p', matchResources: {} })
  return results
}

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' }
const COUNT = setLabel('count', "object.metadata.labels[?'count'].orValue('') + 'x'")
const hasLabel = (key: string) => [{ name: 'c', expression: `'${key}' in object.metadata.labels` }]

/** The policies of each case. `binding` holds fields of the policy's binding. */
const CASES: Readonly<Record<string, readonly (Record<string, unknown> & { binding?: object })[]>> = {
  label: [mutate(setLabel('a', 'request.operation.lowerAscii()'))],
  'braces-in-text': [
    mutate(apply("Object{ // Object{\n metadata: Object.metadata{annotations: {'a': 'Object{b: \\'}'},},}")),
  ],
  sidecar: [
    mutate(setSpec("initContainers: [Object.spec.initContainers{name: 's', image: 'proxy', restartPolicy: 'Always'}]")),
  ],
  'each-container': [
    mutate(
      setSpec(`containers: object.spec.containers.map(c, Object.spec.containers{
        name: c.name,
        env: [Object.spec.containers.env{name: 'A', value: c.name}],
        resources: Object.spec.containers.resources{limits: {'cpu': '0.5'}}})`),
    ),
  ],
  'prepended-container': [mutate(setSpec("containers: [Object.spec.containers{name: 'a', image: 'a'}]"))],
  'plain-maps': [mutate(apply("Object{spec: {'hostname': 'h'}}"))],
  numbers: [mutate(setSpec('activeDeadlineSeconds: 30, enableServiceLinks: false'))],
  'optional-field': [mutate(setSpec("?hostname: object.metadata.labels[?'case'], ?subdomain: optional.none()"))],
  'atomic-list': [mutate(setSpec("containers: [Object.spec.containers{name: 'c', args: ['a']}]"))],
  'atomic-map': [mutate(setSpec("nodeSelector: {'a': 'b'}"))],
  'unknown-field': [mutate(setSpec('nope: 1'))],
  'wrong-field-type': [mutate(setSpec('hostname: true'))],
  'wrong-type-name': [mutate(apply('Object{spec: Object.status{}}'))],
  'invalid-result': [mutate(setSpec("hostname: 'A B'"))],
  'json-patch': [
    mutate(
      patch(`[JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('example.test/a'), value: 'b'},
        JSONPatch{op: 'copy', from: '/metadata/name', path: '/spec/hostname'},
        JSONPatch{op: 'add', path: '/spec/tolerations/-', value: Object.spec.tolerations{key: 'k', operator: 'Exists'}},
        JSONPatch{op: 'add', path: '/spec/nodeSelector', value: {'a': 'b'}},
        JSONPatch{op: 'replace', path: '/spec/terminationGracePeriodSeconds', value: 5}]`),
    ),
  ],
  'failed-test': [
    mutate(patch("[JSONPatch{op: 'test', path: '/kind', value: 'x'}, JSONPatch{op: 'remove', path: '/spec'}]"), COUNT),
  ],
  'missing-path': [mutate(patch("[JSONPatch{op: 'add', path: '/metadata/annotations/a', value: 'b'}]"))],
  'patched-unknown-field': [
    { ...mutate(patch("[JSONPatch{op: 'add', path: '/spec/nope', value: 1}]")), failurePolicy: 'Ignore' },
  ],
  'patched-wrong-type': [mutate(patch("[JSONPatch{op: 'add', path: '/spec/hostname', value: 1}]"))],
  error: [mutate(setLabel('a', 'object.nope'))],
  'ignored-error': [{ ...mutate(setLabel('a', 'object.nope'), COUNT), failurePolicy: 'Ignore' }],
  'false-condition': [{ ...mutate(COUNT), matchConditions: hasLabel('nope') }],
  'failing-condition': [{ ...mutate(COUNT), matchConditions: [{ name: 'c', expression: 'object.nope == 1' }] }],
  variables: [
    {
      ...mutate(setLabel('a', 'variables.b'), setLabel('b', 'string(variables.size)')),
      variables: [
        { name: 'a', expression: 'namespaceObject.metadata.name' },
        { name: 'size', expression: 'object.metadata.labels.size()' },
        { name: 'b', expression: 'variables.a + string(variables.size)' },
      ],
    },
  ],
  params: [
    {
      ...mutate(apply('Object{metadata: Object.metadata{labels: params.data}}')),
      paramKind: CONFIG_MAP,
      binding: { paramRef: { selector: { matchLabels: { param: 'yes' } }, parameterNotFoundAction: 'Deny' } },
    },
  ],
  'missing-params': [
    { ...mutate(COUNT), paramKind: CONFIG_MAP, binding: { paramRef: { name: 'no', parameterNotFoundAction: 'Deny' } } },
  ],
  'allowed-missing-params': [
    {
      ...mutate(COUNT),
      paramKind: CONFIG_MAP,
      binding: { paramRef: { name: 'no', parameterNotFoundAction: 'Allow' } },
    },
  ],
  'unknown-param-kind': [{ ...mutate(COUNT), paramKind: { apiVersion: 'example.test/v1', kind: 'Nope' } }],
  'alone-if-needed': [{ ...mutate(COUNT), reinvocationPolicy: 'IfNeeded' }],
  'both-if-needed': [
    { ...mutate(COUNT), reinvocationPolicy: 'IfNeeded' },
    { ...mutate(COUNT), reinvocationPolicy: 'IfNeeded' },
  ],
  'both-never': [mutate(COUNT), mutate(COUNT)],
  'reinvoked-after-plugin': [
    {
      ...mutate(COUNT, setSpec("initContainers: [Object.spec.initContainers{name: 's', image: 'proxy'}]")),
      reinvocationPolicy: 'IfNeeded',
    },
  ],
}

export const mutatePods: Conversation = async ({ send, settle }) => {
  await send('POST', `${CORE_API}/serviceaccounts`, { metadata: { name: 'default' } })
  for (const name of ['one', 'two'])
    await send('POST', `${CORE_API}/configmaps`, {
      metadata: { name, labels: { param: 'yes' } },
      data: { [name]: 'x' },
    })
  const results: Results = {}
  for (const [title, policies] of Object.entries(CASES))
    for (const [i, { binding, ...fields }] of policies.entries()) {
      const metadata = { name: `${title}-${i}` }
      const matchConstraints = { ...BASE.matchConstraints, objectSelector: { matchLabels: { case: title } } }
      const { body } = await send('POST', POLICIES, { metadata, spec: { ...BASE, matchConstraints, ...fields } })
      if (body.message !== undefined) results[metadata.name] = body.message
      await send('POST', BINDINGS, { metadata, spec: { policyName: metadata.name, ...binding } })
    }
  await settle()
  for (const name of Object.keys(CASES)) {
    const { code, body } = await send('POST', `${CORE_API}/pods`, {
      metadata: { name, labels: { case: name } },
      spec: { containers: [{ name: 'c', image: 'app' }] },
    })
    const { labels, annotations } = body.metadata ?? {}
    const pod = JSON.stringify({ labels, annotations, spec: { ...body.spec, volumes: undefined } })
    results[name] =
      code === 201
        ? JSON.parse(pod.replaceAll(/kube-api-access-\w+/g, 'token'))
        : { code, reason: body.reason, message: body.message, details: body['details'] }
  }
  return results
}

export const mutateOtherRequests: Conversation = async ({ send, settle }) => {
  const matchLabels = { case: 'other' }
  const install = async (name: string, resources: string[], mutation: object, objectSelector = {}) => {
    const matchConstraints = { ...matchResources(resources, ['*']), objectSelector }
    await send('POST', POLICIES, { metadata: { name }, spec: { ...BASE, matchConstraints, ...mutate(mutation) } })
    await send('POST', BINDINGS, { metadata: { name }, spec: { policyName: name } })
  }
  const seen = setLabel('seen', "request.operation + (oldObject == null ? '' : oldObject.metadata.labels.seen)")
  await install('all', ['*'], seen, { matchLabels })
  await install('scale', ['replicasets/scale'], setSpec('replicas: object.spec.replicas + 1'))
  await settle()
  const results: Results = {}
  const configMap = { metadata: { name: 'other', labels: matchLabels } }
  const write = async (method: string, path: string, object: object) => {
    const { body } = await send(method, `${path}?fieldManager=test`, object)
    const managers = body.metadata?.['managedFields'] as { fieldsV1: object }[] | undefined
    return body.message ?? { labels: body.metadata?.['labels'], fields: managers?.map(({ fieldsV1 }) => fieldsV1) }
  }
  results['create'] = await write('POST', `${CORE_API}/configmaps`, configMap)
  results['update'] = await write('PUT', `${CORE_API}/configmaps/other`, { ...configMap, data: { a: 'b' } })
  results['delete'] = (await send('DELETE', `${CORE_API}/configmaps/other`)).code
  results['namespace'] = await write('POST', '/api/v1/namespaces', configMap)
  const binding = await send('POST', BINDINGS, { ...configMap, spec: { policyName: 'none' } })
  results['exempt'] = binding.body.metadata?.['labels']
  const replicaSets = '/apis/apps/v1/namespaces/default/replicasets'
  const template = { metadata: { labels: matchLabels }, spec: { containers: [{ name: 'c', image: 'app' }] } }
  await send('POST', replicaSets, { metadata: { name: 'r' }, spec: { selector: { matchLabels }, template } })
  const scale = await send('PUT', `${replicaSets}/r/scale`, { metadata: { name: 'r' }, spec: { replicas: 3 } })
  results['scale'] = scale.body.message ?? scale.body.spec
  return results
}
