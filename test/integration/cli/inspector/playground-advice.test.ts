import { describe, expect, test } from 'vitest'
import { getErrorMessage } from '#actor-model/base/error-message'
import { SIMULATION_GAPS } from '#api/assumptions/features'
import { PROGRAM_GAPS } from '#api/assumptions/program-features'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import { memoize } from '#base/collections/memoize'
import { Playground } from '#cli/inspector/playground'
import { rewordAdvice, rewordUpdate } from '#cli/inspector/playground-advice'
import { REWORDINGS } from '#cli/inspector/playground-phrases'
import type { TraceUpdate } from '#cli/inspector/protocol'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import { blameController } from '#machines/addons/ingress/controllers/messages'
import { FILE_SIZE_EXCESS } from '#manifests/size-limits'
import type { FailureCause } from '#protocol/packet'
import type { SessionCommand } from '#runtime/cluster/control/commands'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { ClusterTrace } from '#runtime/inspection/trace/trace'

/** What a user of the playground cannot follow. kubectl's own flags are fine. */
const FOREIGN_ADVICE =
  /orrery [a-z]|\bdocs\/|\b(cluster|faults)\.[a-z]+\b(?!\.)|\b(the|cluster) option [`"a-z]|` option|`provided`|--(assume-missing|kube-version|cloud)|(from|in) your (test|code)|download the file|Flux does|external client/

/** The oldest version refuses fields that later ones accept. */
const OPTIONS = { nodes: 2, kubernetesVersion: KUBERNETES_VERSIONS[0] }
const open = (options: ClusterOptions = OPTIONS) => new Playground({ lessons: [], options })

function listAnswersOfWhy({ chunks }: TraceUpdate): string[] {
  const trace = chunks.reduce((all, chunk) => all.append(chunk), new ClusterTrace())
  return [...trace.objects.keys()]
    .filter((key) => /^(pods|services)\/default\//.test(key))
    .flatMap((key) => explainObject(trace, key, trace.steps.length - 1).lines.map(({ text }) => text))
}

/** Returns all that the page shows about the commands, before and after the rewording. */
function listMessages(commands: readonly SessionCommand[]) {
  const playground = open()
  const errors = commands.flatMap((command) => {
    try {
      playground.execute(command)
      return []
    } catch (error) {
      return getErrorMessage(error)
    }
  })
  const update = playground.takeUpdate()
  const listTexts = ({ chunks, terminal = [] }: typeof update) => [
    ...chunks.flatMap(({ markers }) => markers.map(({ text }) => text)),
    ...terminal.map(({ stderr }) => stderr),
  ]
  const texts = [...errors, ...listAnswersOfWhy(update)]
  return {
    original: [...texts, ...listTexts(update)].join('\n'),
    shown: [...texts.map(rewordAdvice), ...listTexts(rewordUpdate(update))].join('\n'),
  }
}

const kubectl = (line: string): SessionCommand => ({ type: 'kubectl', line })
const apply = (yaml: string): SessionCommand => ({ type: 'apply', yaml })
const fault = (name: string, ...args: string[]): SessionCommand => ({ type: 'fault', fault: name, args })
const createPod = (metadata: string, container = '', spec = ''): SessionCommand =>
  apply(
    `{ apiVersion: v1, kind: Pod, metadata: { ${metadata} }, spec: { ${spec} containers: [{ name: a, image: nginx, ${container} }] } }`,
  )
const WAIT = kubectl('wait pod/a --for=condition=Ready --timeout=20s')

const CLAIM = apply(
  '{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }',
)
const mountOn = (node: string): string =>
  `nodeSelector: { kubernetes.io/hostname: ${node} }, volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }],`

const CASES: [string, ...SessionCommand[]][] = [
  ['a command that is not simulated', kubectl('explain pods')],
  ['an editor', kubectl('edit deployment/web')],
  ['a local port', kubectl('port-forward svc/web 80')],
  ['kustomize', kubectl('kustomize .')],
  ['an unknown command', kubectl('xyzzyxyzzy')],
  ['an unknown flag', kubectl('get pods --xyzzyxyzzy')],
  ['a flag that is not simulated', kubectl('get pods --raw')],
  ['an unknown format', kubectl('get pods -o xml')],
  ['standard input', kubectl('apply -f -')],
  ['a pipe', kubectl('get pods | grep web')],
  ['a URL', kubectl('apply -f https://example.com/web.yaml')],
  ['metrics', kubectl('top nodes')],
  ['a tool that is not simulated', createPod('name: a'), WAIT, kubectl('exec a -- strace ls')],
  ['a missing Namespace', createPod('name: a, namespace: shop')],
  ['a missing ServiceAccount', createPod('name: a', '', 'serviceAccountName: robot,')],
  ['a command that never ends', createPod('name: a, finalizers: [example.com/keep]'), kubectl('delete pod a')],
  ['a variable', createPod(`name: "\${NAME}"`)],
  ['a fault for a workload', fault('stop', 'deployment/web')],
  ['a fault for a controller', fault('pause', 'deployment-controller')],
  ['a Go template', kubectl(`get pods -o go-template='{{define "a"}}{{end}}'`)],
  ['an annotation', createPod('name: a, annotations: { orrery.dev/behaviour: "pullTime: 5s" }'), WAIT],
  ['a later version', createPod('name: a', 'lifecycle: { preStop: { sleep: { seconds: 0 } } },')],
  ['a missing Secret', createPod('name: a', 'envFrom: [{ secretRef: { name: absent } }],'), WAIT],
  [
    'a load balancer',
    createPod('name: a, labels: { app: a }'),
    WAIT,
    kubectl('create service loadbalancer a --tcp=80'),
    kubectl('wait service/a --for=delete --timeout=5s'),
  ],
  [
    'a volume on another node',
    CLAIM,
    createPod('name: a', '', mountOn('node-1')),
    WAIT,
    createPod('name: b', '', mountOn('node-2')),
    kubectl('wait pod/b --for=condition=Ready --timeout=5s'),
  ],
]

/** The last test reads the messages of every case again. */
const getMessages = memoize((name: string) => {
  const [, ...commands] = CASES.find(([each]) => each === name) ?? expect.unreachable()
  return listMessages(commands)
})

test.each(CASES)('the playground gives no advice that it cannot follow about %s', (name) => {
  const { original, shown } = getMessages(name)
  // The row would check nothing if the simulator no longer gave this advice.
  expect(original).toMatch(FOREIGN_ADVICE)
  expect(shown).not.toMatch(FOREIGN_ADVICE)
})

/** Lists the messages that need no command, or for which a command would take too long. */
function listFixedMessages(): string[] {
  const assumptions = Object.entries(SIMULATION_GAPS).filter(([id]) => !Object.hasOwn(PROGRAM_GAPS, id))
  const { kinds } = open({ nodes: 1, metricsServer: true }).takeUpdate().faults ?? expect.unreachable()
  const blame = blameController({ reason: '' } as FailureCause, ROUTE_CONTROLLERS.unknown, { targetState: 'adding' })
  return [
    ...assumptions.map(([, { assumed }]) => assumed),
    ...kinds.map(({ summary }) => summary),
    FILE_SIZE_EXCESS,
    blame.reason,
  ]
}

test('no assumption that the playground can make, and no fault that it offers, names what it lacks', () => {
  const summaries = rewordUpdate(open().takeUpdate()).faults?.kinds.map(({ summary }) => summary) ?? []
  const texts = [...listFixedMessages().map(rewordAdvice), ...summaries]
  expect(summaries).not.toEqual([])
  expect(texts.filter((text) => FOREIGN_ADVICE.test(text))).toEqual([])
})

/** Only a teacher's lesson has requests from outside the cluster. */
const recordFailedRequests = memoize((url: string): TraceUpdate => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('create service clusterip web --tcp=80 --clusterip=10.96.5.5')
  cluster.traffic(url, { from: 'outside' })
  cluster.run('2s')
  const lesson = { title: 'requests', recording: cluster.recording }
  return new Playground({ lessons: [lesson] }, { lesson: lesson.title }).takeUpdate()
})
const listReasons = ({ chunks }: TraceUpdate): string[] =>
  chunks.flatMap(({ trafficResults }) => trafficResults.flatMap(({ failure }) => failure?.reason ?? []))

test('the reason of a failed request has no such advice', () => {
  const update = recordFailedRequests('http://10.96.5.5')
  expect(listReasons(update).join()).toMatch(FOREIGN_ADVICE)
  expect(listReasons(rewordUpdate(update)).join()).not.toMatch(FOREIGN_ADVICE)
})

test('each rewording changes a real message, so a new wording of that message cannot bring its advice back', () => {
  let text = [
    ...CASES.map(([name]) => getMessages(name).original),
    ...listFixedMessages(),
    ...listReasons(recordFailedRequests('http://10.96.5.5')),
  ].join('\n')
  const unused = REWORDINGS.filter(([phrase, replacement]) => {
    const before = text
    text = text.replaceAll(phrase, replacement)
    return text === before
  })
  expect(unused).toEqual([])
})

describe('the error of an apply', () => {
  const NAMESPACE = '{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }'
  const POD = '{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ name: a, image: nginx }] } }'

  test('names what was created, in every stage, and not what existed or was rejected', () => {
    const playground = open()
    const command = apply([NAMESPACE, POD, createSampleManifest(-1)].join('\n---\n'))
    expect(() => playground.execute(command)).toThrow(
      /^Only a part was applied. Created: Namespace\/shop, Pod\/default\/a\.\n.*manifest:\d+:\d+: /s,
    )
    expect(() => playground.execute(command)).toThrow(/^kubectl apply ended/)
  })

  test('names no line if the cluster is down', () => {
    const { shown } = listMessages([fault('stop', 'etcd/cp-1'), apply(createSampleManifest(1))])
    expect(shown).toContain('Deployment/default/web: ')
    expect(shown).not.toMatch(/manifest:\d/)
  })
})
