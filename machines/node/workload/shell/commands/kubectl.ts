/** `kubectl` in a container, as far as it needs permissions. See `api-access.ts`. */
import { findResourceByAlias } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import type { ApiVerb } from '#protocol/api'
import { getFileEntry, UNKNOWN_CONTENT_KEY } from '../../files.ts'
import { isShellExitStatusTested, recordShellSimulationGap, writeToShellOutputSink } from '../process.ts'
import { isShellOutputCaptured, recordAssumedResult, stubUnsimulatedProgram } from '../unknown.ts'
import { type ApiAccess, awaitAccessReview, awaitJob, readTokenUser, recordDenial } from './api-access.ts'
import {
  readFileContent,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  type SimulatedPrograms,
} from './command.ts'
import { type ClientArguments, parseClientArguments } from './network.ts'

export const kubectlCommands: SimulatedPrograms = { kubectl: runKubectl }

const ACCOUNT_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount'
const VALUE_OPTIONS =
  /^(?:[cfklLnopsv]|as|container|context|field-selector|filename|for|from.*|grace-period|image|kubeconfig|namespace|output|patch|replicas|request-timeout|selector|server|since|sort-by|subresource|tail|template|timeout|token|type)$/
/** With these options, the identity or the objects are not those on the command line. */
const OPAQUE_OPTIONS =
  'as context dry-run f field-selector filename k kubeconfig local raw s server subresource token'.split(' ')

/**
 * The verbs without which a command fails, after it has listed the objects if it names none. A permission that is
 * needed only in some cases is left out.
 */
const COMMAND_VERBS: ReadonlyMap<string, readonly ApiVerb[]> = new Map([
  ['get', ['get']],
  ['describe', ['get']],
  ['wait', ['get']],
  ['rollout status', ['get']],
  ['scale', ['get', 'patch']],
  ['annotate', ['get', 'patch']],
  ['label', ['get', 'patch']],
  ['patch', ['get', 'patch']],
  ['set image', ['get', 'patch']],
  ['rollout restart', ['get', 'patch']],
  ['delete', ['delete']],
  ['create', ['create']],
])

/** Returns nothing for a command whose requests are not known. */
function listAccesses(args: ClientArguments, defaultNamespace: string): ApiAccess[] {
  const words = ['rollout', 'set'].includes(args.operands[0] ?? '') ? 2 : 1
  const command = args.operands.slice(0, words).join(' ')
  const [subject = '', next] = args.operands.slice(words)
  const ownNamespace = args.list('n', 'namespace').at(-1) || defaultNamespace
  if (command === 'logs' && /^[^/]+$/.test(subject))
    return [{ verb: 'get', group: '', resource: 'pods', subresource: 'log', namespace: ownNamespace, name: subject }]
  const [aliases = '', attachedName] = subject.split('/')
  const isName = next !== undefined && /^[^=/]*[^=/-]$/.test(next) && !args.has('l', 'selector', 'all')
  const name = command === 'create' ? undefined : (attachedName ?? (isName ? next : undefined))
  return aliases.split(',').flatMap((alias) => {
    const verbs = COMMAND_VERBS.get(command)
    // The plural and the scope of a custom resource are unknown here.
    const info = findResourceByAlias(getNewestApiProfile(), alias)
    if (verbs === undefined || info === undefined) return []
    const { group, plural: resource, namespaced } = info
    const isScoped = namespaced && !args.has('A', 'all-namespaces')
    const namespace = resource === 'namespaces' ? name : isScoped ? ownNamespace : undefined
    // The names of listed objects are unknown, and a rule may allow just those.
    const needed = name === undefined && command !== 'create' ? ['list' as const] : verbs
    return needed.map((verb) => {
      const subresource = command === 'scale' && verb === 'patch' ? 'scale' : undefined
      return { verb, group, resource, subresource, namespace, name }
    })
  })
}

/** Whether kubectl may use other credentials than the pod's. An unknown program may have written a kubeconfig. */
const mayHaveKubeconfig = ({ process: { variables }, run: { files } }: ShellCommandInvocation): boolean =>
  Boolean(variables['KUBECONFIG']) ||
  getFileEntry(files, `${variables['HOME']}/.kube/config`) !== undefined ||
  files.files.has(UNKNOWN_CONTENT_KEY) ||
  files.mounts.some(({ path }) => path.split('/').includes('.kube'))

/** Whether the command fails without the Job that it names. Other objects often come from programs that do not run. */
const needsJob = (
  { run }: ShellCommandInvocation,
  args: ClientArguments,
  { verb, resource, name }: ApiAccess,
): boolean =>
  verb === 'get' &&
  resource === 'jobs' &&
  name !== undefined &&
  !run.mayHaveCreatedObjects &&
  !args.has('ignore-not-found') &&
  !args.list('for').some((condition) => ['create', 'delete'].includes(condition))

function runKubectl(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, process, argv, results = [] } = invocation
  const args = parseClientArguments(invocation, VALUE_OPTIONS)
  const namespace = process.variables['POD_NAMESPACE'] || readFileContent(invocation, `${ACCOUNT_DIRECTORY}/namespace`)
  const isOpaque = args.has(...OPAQUE_OPTIONS) || mayHaveKubeconfig(invocation)
  const accesses = isOpaque ? [] : listAccesses(args, namespace?.trim() ?? 'default')
  const user = readTokenUser(readFileContent(invocation, `${ACCOUNT_DIRECTORY}/token`) ?? '')
  const assumeSuccess = () => stubUnsimulatedProgram(invocation, argv[0] as string)
  const fail = (message: string): number => {
    writeToShellOutputSink(run, process.err, `${message}\n`)
    return 1
  }
  if (['create', 'apply', 'replace'].includes(args.operands[0] ?? '')) run.mayHaveCreatedObjects = true
  if (accesses.length === 0) return assumeSuccess()
  if (user === undefined) {
    recordShellSimulationGap(
      run,
      'api-denied',
      'kubectl finds no ServiceAccount token, so it connects to localhost:8080',
    )
    return fail('The connection to the server localhost:8080 was refused - did you specify the right host or port?')
  }
  const status = results.length === 0 ? 200 : results.at(-1)?.status
  if (status === undefined) return fail('Unable to connect to the server')
  if (status === 403)
    return fail(
      `Error from server (Forbidden): ${recordDenial(invocation, user, accesses[results.length - 1] as ApiAccess)}`,
    )
  if (status === 404) {
    recordShellSimulationGap(run, 'unknown-program', argv[0] as string)
    return fail(`Error from server (NotFound): jobs.batch "${accesses[results.length - 1]?.name}" not found`)
  }
  const next = accesses[results.length]
  if (next !== undefined && needsJob(invocation, args, next)) return awaitJob(invocation, user, next)
  if (next !== undefined) return awaitAccessReview(invocation, user, next)
  const isOutcomeUsed =
    process.out.to === 'file' || isShellOutputCaptured(run, process) || isShellExitStatusTested(process)
  if (isOutcomeUsed || args.has('w', 'watch', 'follow')) return assumeSuccess()
  recordAssumedResult(run, process, 'unknown-program', argv[0] as string)
  return 0
}
