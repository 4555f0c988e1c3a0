import { expect, test } from 'vitest'
import { prepareCommand } from '#cli/testing/real-cluster/prepare-command'
import type { KubectlCommandLine } from '#protocol/kubectl'

const HIDE = '--selector=!kube-orrery/client'
const prepare = (text: string, input?: Partial<KubectlCommandLine>) =>
  prepareCommand(
    { command: 'line', argv: text.split(' '), text, ...input },
    { namespace: 'ns', alias: 'default' },
    'folder',
  )
const format = (text: string): string => prepare(text).argv.join(' ').replaceAll('\\', '/')

test.each([
  ['-ndefault get sa default', 'get sa default --namespace=ns'],
  ['get ns default other', 'get ns ns other'],
  ['get namespace default', 'get namespace ns'],
  ['get namespace/default ns/default-2 dns/default', 'get namespace/ns ns/default-2 dns/default'],
  ['get pods', `get pods ${HIDE}`],
  ['describe pods', `describe pods ${HIDE}`],
  ['top pod', `top pod ${HIDE}`],
  ['delete pods --all --timeout 1m', `delete pods --timeout=60000ms ${HIDE}`],
  ['delete pods -l a!=b.default.svc', 'delete pods --selector=a!=b.default.svc,!kube-orrery/client'],
  [
    'delete pods --field-selector=metadata.namespace=default',
    `delete pods --field-selector=metadata.namespace=ns ${HIDE}`,
  ],
  ['delete pods --selector=', 'delete pods'],
  ['wait pod/a --for=jsonpath={.metadata.namespace}=default', 'wait pod/a --for=jsonpath={.metadata.namespace}=ns'],
  ['get pod/a -o=jsonpath=@.metadata.namespace=="default"', 'get pod/a --output=jsonpath=@.metadata.namespace=="ns"'],
  ['create pdb a --selector a=b', 'create poddisruptionbudget a --selector=a=b'],
  [
    'create rolebinding a --serviceaccount=default:default,default:b',
    'create rolebinding a --serviceaccount=ns:default,ns:b',
  ],
  ['annotate pod a b=c.default.svc', 'annotate pod a b=c.ns.svc'],
  ['patch pod a -p {"namespace":"default"}', 'patch pod a --patch={"namespace":"ns"}'],
  [
    'run a --overrides={"namespace":"default"} -- nc db.default.svc',
    'run a --overrides={"namespace":"ns"} -- nc db.ns.svc',
  ],
  [
    'auth can-i get pods -A --as=system:serviceaccount:default:app',
    'auth can-i get pods --all-namespaces=true --as=system:serviceaccount:ns:app',
  ],
  ['logs a', 'logs a --pod-running-timeout=1s'],
  ['exec a -i -- b -n default --token=c', 'exec a --stdin=true --pod-running-timeout=1s -- b -n default --token=c'],
  ['apply -f .. -f a=b.yaml', 'apply --filename=folder/0/folder --filename=folder/1/a=b.yaml'],
  ['create cm a --from-file=k=x/.env', 'create configmap a --from-file=k=folder/0/.env'],
])('arguments of %s', (text, expected) => expect(format(text)).toBe(expected))

test.each([
  'get',
  'get dns default',
  'get nsx default',
  'top pod a',
  'top node',
  'label pod a b=c.default.svc',
  'run a --labels=b=c.default.svc --env=A=metadata.namespace=default',
  'expose pod a --selector=b=c.default.svc',
  'delete pods --all=true --selector=a',
  'delete --filename=- --selector=a',
])('%s does not change', (text) => expect(format(text)).toBe(text))

test.each<[string, RegExp]>([
  ['get pods --context=a', /^A kubectl command is refused.*--context is not simulated\. Change/],
  ['get pods -n shop', /"shop"/],
  ['config set-context --current', /cannot change its context/],
  ...['cordon', 'uncordon', 'drain', 'taint'].map((verb): [string, RegExp] => [`${verb} a`, /nodes are outside/]),
  ['get pods -A', /^kubectl get --all-namespaces.*only its own/],
  ['apply --prune --all -f a', /^kubectl apply --prune.*also deletes Namespaces/],
  ['get pods --as-group=a', /--as-group.*only as a ServiceAccount/],
  ['get pods --as=x:system:serviceaccount:default:a', /only as a ServiceAccount/],
  ['get pods --as=system:serviceaccount:default:a:b', /only as a ServiceAccount/],
  ['auth can-i get pods', /without --as.*not an administrator/],
  ['get pods -- --context=a', /looks like a flag/],
])('%s is refused', (text, message) => expect(() => prepare(text)).toThrow(message))

test('files and input are parsed only if they are manifests or patches', () => {
  const text = 'namespace: default'
  const renamed = 'namespace: "ns"'
  const input = { stdin: text, files: { a: text, b: { c: text } } }
  expect(prepare('apply -f - -f b', input)).toMatchObject({
    stdin: renamed,
    files: [{ originalPath: 'b', content: { c: renamed } }],
  })
  expect(prepare('patch pod a --patch-file=a', input).files[0]?.content).toBe(renamed)
  expect(prepare('create cm a --from-file=k=a', input)).toMatchObject({ stdin: text, files: [{ content: text }] })
})

test('only a get that watches is endless', () => {
  const lines = ['get pods -w', 'get pods --watch-only', 'get pods', 'rollout status deploy/a -w']
  expect(lines.map((line) => prepare(line).isEndless)).toEqual([true, true, false, false])
})

test('each word of a verb is an argument', () => expect(prepare('top node').argv).toEqual(['top', 'node']))

test('the cluster option namespace is translated in place of default', () => {
  const translate = (text: string): string =>
    prepareCommand({ command: 'line', argv: text.split(' '), text }, { namespace: 'ns', alias: 'shop' }, '').argv.join(
      ' ',
    )
  expect(translate('get ns/shop -n shop --as=system:serviceaccount:shop:a')).toBe(
    'get namespace/ns --namespace=ns --as=system:serviceaccount:ns:a',
  )
  expect(() => translate('get pods -n default')).toThrow('in the namespace "default" is refused')
  expect(() => translate('get pods --as=system:serviceaccount:default:a')).toThrow('is refused')
})
