/** Generates sequences of Helm commands for the oracle's chart, with kubectl commands in between. */
import { deriveRandom } from '#actor-model/contract'

const CHART = 'test/e2e/helm/oracle-chart'
const LENGTH = 7
const EVENTS = ['install', 'upgrade', 'upgrade', 'rollback', 'delete'].flatMap((each) => [
  `pre-${each}`,
  `post-${each}`,
])
const POLICIES = ['hook-succeeded', 'hook-succeeded+hook-failed', 'before-hook-creation+hook-failed', 'hook-failed']
/** Shell commands for the chart's Job. `--set` would turn `true` and `false` into booleans. */
const [SUCCEEDS, FAILS] = ['echo', 'test']
const INTERFERENCE = [
  'scale deployment/web --replicas=3',
  'scale deployment/web --replicas=3',
  'delete service/web',
  'create configmap second',
  'annotate service/web helm.sh/resource-policy=keep',
  `patch widget/main --type=merge -p '{"spec":{"size":2}}'`,
]

const deploy = (values: string, flags = ''): string => `helm upgrade -i app ${CHART} --set ${values} ${flags}`.trim()
const deployAndWait = (values: string): string => deploy(values, '--wait --no-hooks')
const breakImage = (values: string): string[] =>
  [values, `${values},workloadImage=registry.invalid/worker`].map(deployAndWait)

/** Each flag of a pipeline has an effect here. The fixed and generated sequences vary them. */
export const PIPELINE_SEQUENCE = [
  deploy(`testPods=${SUCCEEDS},policy=hook-succeeded`, '--no-hooks --description first --debug'),
  'helm test app --logs',
  deploy('name=second,selector=b', '--no-hooks --cleanup-on-fail'),
  'helm rollback app 2 --no-hooks --cleanup-on-fail --history-max 2',
  deploy('mark=b', '--no-hooks --description second --history-max 2'),
  'helm uninstall app --no-hooks --keep-history --description last',
]

/** Helm 4 accepts each command. Helm 3 fails whenever it has to create the repeated object. */
export const REPEATED_OBJECT_SEQUENCE = [
  deploy('copies=2,mark=a', '--no-hooks'),
  deploy('copies=2,mark=b', '--no-hooks'),
  deploy('copies=0', '--no-hooks'),
  deploy('copies=2', '--no-hooks'),
  'helm uninstall app --no-hooks',
]

/** Sequences for the parts of the chart that the generated ones leave out. */
export const FIXED_SEQUENCES: Readonly<Record<string, readonly string[]>> = {
  'quirks of public charts': [deploy('quirks=true,mark=a'), deploy('quirks=true,mark=b'), 'helm uninstall app'],
  'a StatefulSet with a claim, and then a missing image': breakImage('workload=StatefulSet,claim=true'),
  'a DaemonSet with a claim, and then a missing image': breakImage('workload=DaemonSet,claim=true'),
  'a Pod with a claim': [deployAndWait('workload=Pod,claim=true')],
  'a StatefulSet that crashes before it becomes ready': [deployAndWait('workload=StatefulSet,crashes=2')],
  'a DaemonSet that crashes before it becomes ready': [deployAndWait('workload=DaemonSet,crashes=2')],
  'a Pod that crashes before it becomes ready': [deployAndWait('workload=Pod,crashes=2')],
  'the flag --logs': [
    `testPods=${SUCCEEDS},policy=hook-succeeded`,
    `testPods=${FAILS},policy=hook-succeeded+hook-failed`,
    `testPods=${SUCCEEDS}`,
    `testPods=${FAILS}`,
    'mark=jobs',
  ].flatMap((values) => [deploy(values, '--no-hooks'), 'helm test app --logs']),
  'the flag --cleanup-on-fail': [
    deploy('kept=false,service=false', '--no-hooks --cleanup-on-fail'),
    deploy('name=second,selector=b', '--no-hooks --cleanup-on-fail'),
    'helm rollback app 2 --no-hooks --cleanup-on-fail',
    deploy('fail=post-upgrade', '--cleanup-on-fail'),
    deploy('name=second,selector=b', '--no-hooks --cleanup-on-fail --atomic'),
    deploy('name=second,selector=b', '--no-hooks'),
  ],
  'the flags --history-max and --description': [
    deploy('mark=a', '--no-hooks --description first --debug'),
    deploy('mark=b', '--no-hooks --description second --history-max 0'),
    deploy('selector=b', '--no-hooks --description third --history-max 3'),
    'helm rollback app 1 --no-hooks --history-max 2',
    deploy('selector=b', '--no-hooks --history-max 1 --atomic'),
    'helm uninstall app --no-hooks --keep-history --description last',
  ],
  'a claim that no pod uses': [deployAndWait('claim=true')],
  'a CRD among the templates, and a kind in two groups': [
    deploy('namesake=true', '--no-hooks'),
    deploy('namesake=true,widget=false', '--no-hooks'),
    deploy('namesake=false', '--no-hooks'),
  ],
}

/** Each line starts with `helm` or `kubectl`. */
export function generateSequence(seed: number, major: 3 | 4): string[] {
  let draws = 0
  const pick = <T>(choices: readonly T[]): T => choices[deriveRandom(seed, 'helm', draws++) % choices.length] as T
  const oneIn = (count: number, text: string): string[] => pick([[text], ...Array<string[]>(count - 1).fill([])])
  const drawWait = () =>
    pick([[], [], ['--wait'], ['--wait', '--wait-for-jobs'], [major === 4 ? '--wait=legacy' : '--wait']])
  const drawConflicts = () => (major === 4 ? oneIn(3, '--force-conflicts') : [])
  const drawDeployment = (verb: string, index: number): string[] => {
    const values = [
      `mark=m${index}`,
      ...oneIn(3, 'name=second'),
      ...oneIn(4, 'service=false'),
      ...oneIn(3, 'kept=false'),
      ...oneIn(5, 'widget=false'),
      ...oneIn(4, 'replicas=2'),
      ...oneIn(3, `image=${pick(['example/web:2', 'registry.invalid/web'])}`),
      ...oneIn(8, 'selector=b'),
      ...oneIn(6, `job=${pick([SUCCEEDS, FAILS])}`),
      ...oneIn(3, `fail=${pick([...EVENTS, 'test'])}`),
      ...oneIn(10, `hang=${pick(EVENTS)}`),
      ...oneIn(3, `policy=${pick(POLICIES)}`),
    ]
    const undo = oneIn(4, major === 3 ? '--atomic' : '--rollback-on-failure')
    const reuse = verb === 'install' ? [] : oneIn(6, '--reuse-values')
    return [verb, 'app', CHART, '--set', values.join(), ...undo, ...reuse, ...drawWait(), ...drawConflicts()]
  }
  const drawCommand = (index: number): string => {
    const later = ['upgrade', 'upgrade -i', 'upgrade -i', 'upgrade -i', 'rollback', 'rollback', 'kubectl', 'kubectl']
    const verb = pick(index === 0 ? ['install', 'upgrade -i'] : [...later, 'uninstall', 'test', 'install'])
    if (verb === 'kubectl') return `kubectl ${pick(INTERFERENCE)}`
    if (verb === 'test') return ['helm test app', ...oneIn(2, '--logs')].join(' ')
    let words: string[]
    if (verb === 'rollback') words = ['rollback app', ...oneIn(2, '1'), ...drawWait(), ...drawConflicts()]
    else if (verb === 'uninstall') words = ['uninstall app', ...oneIn(2, '--keep-history'), ...oneIn(2, '--wait')]
    else words = drawDeployment(verb, index)
    if (verb !== 'rollback') words.push(...oneIn(4, `--description=d${index}`))
    if (verb !== 'install' && verb !== 'uninstall')
      words.push(...oneIn(3, '--cleanup-on-fail'), ...oneIn(4, `--history-max=${pick([0, 1, 2, 3])}`))
    return ['helm', ...words, ...oneIn(8, '--no-hooks')].join(' ')
  }
  return Array.from({ length: LENGTH }, (_, index) => drawCommand(index))
}
