/** `kubectl wait` (kubectl/pkg/cmd/wait). */
import { needsConversion } from '#api/conversion/index'
import { JsonPathError, parseJsonPath } from '#api/jsonpath/parse'
import type { KubectlWaitCondition, WaitFlow } from '#protocol/kubectl'
import { formatKind } from '../printing.ts'
import { selectObjects, selectTargets, type Target, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { evaluateKubectlWait } from '../wait-condition.ts'

export const DEFAULT_WAIT_TIMEOUT_MS = 30_000

export const waitVerbs: Verbs = {
  wait: {
    description: 'Waits until the condition in `--for` is true for each object. The default timeout is 30 s.',
    example: 'wait --for=condition=Available deployment/web --timeout=2m',
    flags: ['for', 'timeout', 'all', 'allNamespaces', 'selector', 'fieldSelector', 'filename'],
    isReadOnly: true,
    isCheck: true,
    run: runWait,
  },
}

/**
 * Waits for one object after another, and stops at the first wait that fails.
 *
 * @param timeoutMs The limit for all of them together. Without it, or if it is not positive, each may take a week.
 */
export function* waitForEach<Item extends Target>(
  session: Session,
  targets: readonly Item[],
  {
    timeoutMs = 0,
    getCondition,
    onMet,
  }: {
    readonly timeoutMs: number | undefined
    readonly getCondition: (target: Item) => KubectlWaitCondition
    readonly onMet?: (target: Item) => void
  },
): Steps {
  const deadline = session.monotonicNow + timeoutMs
  for (const target of targets) {
    const limit = timeoutMs > 0 && { timeoutMs: Math.max(0, deadline - session.monotonicNow) }
    if (!(yield* session.runFlow({ ...toWaitFlow(target, getCondition(target)), ...limit }))) return
    onMet?.(target)
  }
}

export function toWaitFlow(target: Target, until: KubectlWaitCondition): WaitFlow {
  const { apiVersion, kind } = target.info
  const isConverted = needsConversion(target.info)
  return { command: 'wait', ...toRequestFields(target), until, ...(isConverted && { convertTo: { apiVersion, kind } }) }
}

function* runWait(session: Session): Steps {
  const { timeout = DEFAULT_WAIT_TIMEOUT_MS } = session.flags
  const until = parseCondition(session.flags.for ?? '')
  const mayBeMissing = until.for === 'create' || until.for === 'delete'
  const found = yield* selectObjects(session, { ignoresNotFound: mayBeMissing })
  const targets: readonly Target[] = until.for === 'create' ? yield* selectTargets(session) : found
  if (targets.length === 0 && until.for === 'create')
    throw toNotSimulated('kubectl wait --for=create is simulated only for named objects')
  if (targets.length === 0 && until.for !== 'delete' && session.exitCode === 0)
    throw new CommandError('no matching resources found')
  const getCondition = ({ object }: Target): KubectlWaitCondition =>
    until.for === 'delete' && object?.metadata.uid ? { for: 'delete', uid: object.metadata.uid } : until
  const onMet = ({ info, name }: Target): void => session.write(`${formatKind(info)}/${name} condition met\n`)
  if (timeout !== 0) return yield* waitForEach(session, targets, { timeoutMs: timeout, getCondition, onMet })
  for (const target of targets) {
    const object = found.find(
      ({ info, name, namespace }) => info === target.info && name === target.name && namespace === target.namespace,
    )?.object
    if (evaluateKubectlWait(toWaitFlow(target, until), object).outcome !== 'succeeded')
      throw new CommandError(`condition not met for ${target.info.plural}/${target.name}`)
    onMet(target)
  }
}

function parseCondition(text: string): KubectlWaitCondition {
  const keyword = text.toLowerCase()
  if (keyword === 'delete' || keyword === 'create') return { for: keyword }
  const [, type, status = 'true'] = /^condition=([^=]+)(?:=(.*))?$/i.exec(text) ?? []
  if (type !== undefined) return { for: 'condition', type, status }
  const [, braced, bare, quoted] = /^jsonpath=(?:\{(.+)\}|([^{=](?:[^=]|==)*))(?:=(.+))?$/i.exec(text) ?? []
  const path = (braced ?? bare)?.replace(/^\.?/, '.')
  if (path === undefined)
    throw new CommandError(
      `unrecognized condition: "${text}"; use --for=condition=NAME, jsonpath={PATH}=VALUE, create or delete`,
    )
  try {
    parseJsonPath(path)
  } catch (error) {
    throw error instanceof JsonPathError ? new CommandError(error.message) : error
  }
  return { for: 'jsonpath', path, ...(quoted !== undefined && { value: quoted.replace(/^['"]+|['"]+$/g, '') }) }
}
