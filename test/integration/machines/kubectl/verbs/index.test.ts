/** What every verb prints without optional flags, and when it finds nothing. */

import { describe, expect, test } from 'vitest'
import { parseCommandLine } from '#machines/kubectl/command-line'
import { VERBS } from '#machines/kubectl/verbs/index'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { createCluster } from '#runtime/cluster/create'
import { EMPTY_RESULTS } from '#test/support/kubectl/empty-results'

const cluster = createCluster({ nodes: 2, metricsServer: true })
cluster.kubectl('cordon node-2')
cluster.kubectl("run box --image=busybox -- sh -c 'echo hello; sleep 9999'")
cluster.kubectl('create deployment web --image=nginx:1.27 --port=80 --replicas=0')
cluster.kubectl('create deployment paused --image=nginx:1.27 --replicas=0')
cluster.run('5s')
cluster.kubectl('rollout pause deploy/paused')
cluster.kubectl('set image deploy/web nginx=nginx:1.28')
cluster.run('70s')

const MANIFEST = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }'
const DEFAULT_OUTPUTS = Object.entries({
  'annotate pod box a=b': 'pod/box annotated',
  'apply -f -': 'configmap/a created',
  'auth can-i get pods': 'yes',
  'autoscale deploy/web --max=2': 'horizontalpodautoscaler.autoscaling/web autoscaled',
  'config set-context --current -n a': 'Context "orrery" modified.',
  'cordon node-1': 'node/node-1 cordoned',
  'create -f -': 'configmap/a created',
  'create clusterrole a --verb=get --resource=nodes': 'clusterrole.rbac.authorization.k8s.io/a created',
  'create clusterrolebinding a --clusterrole=view': 'clusterrolebinding.rbac.authorization.k8s.io/a created',
  'create configmap a': 'configmap/a created',
  'create cronjob a --image=busybox --schedule=@daily': 'cronjob.batch/a created',
  'create deployment a --image=nginx': 'deployment.apps/a created',
  'create job a --image=busybox': 'job.batch/a created',
  'create namespace a': 'namespace/a created',
  'create poddisruptionbudget a --selector=a=b --min-available=1': 'poddisruptionbudget.policy/a created',
  'create role a --verb=get --resource=pods': 'role.rbac.authorization.k8s.io/a created',
  'create rolebinding a --role=a': 'rolebinding.rbac.authorization.k8s.io/a created',
  'create secret generic a': 'secret/a created',
  'create serviceaccount a': 'serviceaccount/a created',
  'create ingress a --rule=/=web:80': 'ingress.networking.k8s.io/a created',
  'create priorityclass a': 'priorityclass.scheduling.k8s.io/a created',
  'create quota a': 'resourcequota/a created',
  'create secret docker-registry a --docker-username=u --docker-password=p': 'secret/a created',
  'create secret tls a --cert=CERTIFICATE --key=KEY': 'secret/a created',
  'create service clusterip a --tcp=80': 'service/a created',
  'create service externalname a --external-name=example.com': 'service/a created',
  'create service loadbalancer a --tcp=80': 'service/a created',
  'create service nodeport a --tcp=80': 'service/a created',
  'create token default': /^[\w-]+\.[\w-]+\.[\w-]+$/,
  'delete deploy/web': 'deployment.apps "web" deleted',
  'describe pods': /^Name: +box\nNamespace: +default\n.*\nEvents:\n.* Started /s,
  'drain node-2': 'node/node-2 already cordoned\nnode/node-2 drained',
  events: /^LAST SEEN +TYPE +REASON +OBJECT +MESSAGE\n.*\ds +Normal +Scheduled +Pod\/box +Successfully /s,
  'exec box -- hostname': 'box',
  'expose deploy/web': 'service/web exposed',
  'get pods': /^NAME +READY +STATUS +RESTARTS +AGE\nbox +1\/1 +Running +0 +\d+s\n$/,
  'label pod box a=b': 'pod/box labeled',
  'logs box': 'hello',
  [`patch deploy/web -p '{"spec":{"replicas":1}}'`]: 'deployment.apps/web patched',
  'replace --force -f -': 'configmap/a replaced',
  'rollout history deploy/web': 'deployment.apps/web \nREVISION  CHANGE-CAUSE\n1         <none>\n2         <none>\n',
  'rollout pause deploy/web': 'deployment.apps/web paused',
  'rollout restart deploy/web': 'deployment.apps/web restarted',
  'rollout resume deploy/paused': 'deployment.apps/paused resumed',
  'rollout status deploy/web': 'deployment "web" successfully rolled out',
  'rollout undo deploy/web': 'deployment.apps/web rolled back',
  'run a --image=nginx': 'pod/a created',
  'scale deploy/web --replicas=1': 'deployment.apps/web scaled',
  'set env deploy/web A=b': 'deployment.apps/web env updated',
  'set image deploy/web nginx=httpd': 'deployment.apps/web image updated',
  'set resources deploy/web --limits=cpu=1': 'deployment.apps/web resource requirements updated',
  'set selector service/kubernetes a=b': 'service/kubernetes selector updated',
  'taint node node-1 a=b:NoSchedule': 'node/node-1 tainted',
  'top node': /^NAME +CPU\(cores\) +CPU\(%\) +MEMORY\(bytes\) +MEMORY\(%\) +\n(\S+ +\d+m +\d+% +\d+Mi +\d+% +\n){2,}$/,
  'top pod': /^NAME +CPU\(cores\) +MEMORY\(bytes\) +\nbox +\d+m +\d+Mi +\n$/,
  'uncordon node-2': 'node/node-2 uncordoned',
  'wait pod/box --for=condition=Ready': 'pod/box condition met',
})

function readPem(path: string): string {
  const label = path === 'KEY' ? 'PRIVATE KEY' : path
  return `-----BEGIN ${label}-----\nYQ==\n-----END ${label}-----\n`
}

function listUntestedVerbs(rows: readonly [string, unknown][]): string[] {
  const tested = rows.map(([line]) => parseCommandLine(line.split(' ')).name)
  return Object.keys(VERBS).filter((name) => !tested.includes(name))
}

describe('the default output', () => {
  test.each(DEFAULT_OUTPUTS)('of %s', (line, expected) => {
    const stdout = typeof expected === 'string' ? `${expected}\n` : expect.stringMatching(expected)
    const stdin = line.endsWith('-f -') ? MANIFEST : ''
    expect(cluster.fork().kubectl.runner.attempt(createCommandLine(line, stdin, readPem))).toMatchObject({
      exitCode: 0,
      stdout,
      stderr: '',
    })
  })

  test('is tested for every verb', () => expect(listUntestedVerbs(DEFAULT_OUTPUTS)).toEqual([]))
})

describe('the empty result', () => {
  test.each(EMPTY_RESULTS)('of %s', (line, expected) => {
    expect(cluster.fork().kubectl.attempt(line, { stdin: '' })).toMatchObject(expected)
  })

  test('is tested for every verb that selects objects', () => {
    const isGenerator = (name: string) => name === 'run' || name.startsWith('create ')
    expect(listUntestedVerbs(EMPTY_RESULTS).filter((name) => !isGenerator(name))).toEqual([
      'auth can-i',
      'config set-context',
    ])
  })
})

test('apply refuses a manifest that has only a generateName', () => {
  const stdin = MANIFEST.replace('name: a', 'generateName: a-')
  expect(cluster.fork().kubectl.attempt('apply -f -', { stdin })).toMatchObject({
    exitCode: 1,
    stderr: 'error: from a-: cannot use generate name with apply\n',
  })
})

test.each([
  ['create', 'creating'],
  ['apply', 'creating'],
  ['replace', 'replacing'],
  ['delete', 'deleting'],
])('an error of %s names the file', (verb, action) => {
  const { stderr } = cluster.fork().kubectl.attempt(`${verb} -n nowhere -f -`, { stdin: MANIFEST })
  expect(stderr).toContain(`Error from server (NotFound): error when ${action} "STDIN": `)
})

test('a watch shows that a Job meets its success criteria before it completes', () => {
  const { kubectl } = cluster.fork()
  kubectl('create job once --image=busybox -- true')
  expect(kubectl('get jobs -w')).toMatch(/SuccessCriteriaMet +0\/1.*\nonce +Complete +1\/1/)
})

test('rollouts count revisions above 2^53 exactly', () => {
  const copy = cluster.fork()
  copy.kubectl('annotate replicasets -l app=paused deployment.kubernetes.io/revision=9007199254740992 --overwrite')
  copy.kubectl('rollout resume deploy/paused')
  for (const image of ['httpd', 'caddy']) {
    copy.kubectl(`set image deploy/paused nginx=${image}`)
    copy.run('1s')
  }
  expect(copy.kubectl('rollout history deploy/paused').split('\n').slice(1, 5)).toEqual([
    'REVISION          CHANGE-CAUSE',
    '9007199254740992  <none>',
    '9007199254740993  <none>',
    '9007199254740994  <none>',
  ])
  expect(copy.kubectl('rollout history deploy/paused --revision=9007199254740993')).toContain('Image:\thttpd')
  copy.kubectl('rollout undo deploy/paused --to-revision=9007199254740993')
  copy.run('1s')
  expect(copy.kubectl('describe deploy/paused')).toMatch(/revision: "?9007199254740995/)
})

test('apply --prune deletes what the manifests have dropped, without a warning about the types that it lists', () => {
  const { kubectl } = cluster.fork()
  const toManifest = (name: string) => MANIFEST.replace('name: a', `name: ${name}, labels: { set: a }`)
  kubectl('apply -f -', { stdin: toManifest('old') })
  expect(kubectl.attempt('apply --prune -l set=a -f -', { stdin: toManifest('new') })).toMatchObject({
    stdout: 'configmap/new created\nconfigmap/old pruned\n',
    stderr: '',
  })
})
