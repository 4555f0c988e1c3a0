/** `kubectl describe` and `kubectl events` (kubectl/pkg/cmd/describe and events). */
import { formatAge } from '#api/printers/age'
import { alignTableColumns } from '#api/printers/format-table'
import { compareStrings } from '#base/collections/compare'
import { isNotFound } from '#client/errors'
import type { Event } from '#protocol/objects'
import { describeObject, RESOURCES_WITHOUT_EVENTS } from '../describe/index.ts'
import { alignLines, type Lines, section, table } from '../describe/layout.ts'
import { listRelated } from '../describe/related.ts'
import { printNoResources } from '../printing.ts'
import { type LiveTarget, resolveNames, selectObjects, type Target, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'

export const describeVerbs: Verbs = {
  describe: {
    description:
      'Prints the state and Events of objects, which you select by name or by the start of a name. For a kind whose kubectl layout the simulator does not imitate, it lists all fields and prints a warning.',
    example: 'describe deployment/web',
    flags: ['allNamespaces', 'selector', 'filename', 'showEvents'],
    isReadOnly: true,
    run: runDescribe,
  },
  events: {
    description: 'Prints Events, from the oldest to the newest.',
    example: 'events --for deployment/web --types=Warning',
    flags: ['allNamespaces', 'for', 'types', 'noHeaders'],
    isReadOnly: true,
    run: runEvents,
  },
}

function* runDescribe(session: Session): Steps {
  const prefixed = yield* selectByPrefix(session)
  const targets = prefixed.length > 0 ? prefixed : yield* selectObjects(session, { listsByDefault: true })
  if (targets.length === 0 && session.exitCode === 0) printNoResources(session)
  for (const [i, target] of targets.entries()) {
    const description = yield* describeObject(session, target)
    const showsEvents = session.flags.showEvents !== false && !RESOURCES_WITHOUT_EVENTS.includes(target.info.name)
    const text = alignLines([description, showsEvents && (yield* describeEvents(session, target))])
    if (prefixed.length > 0) session.write(`${text}\n`)
    else session.write(i > 0 ? `\n\n${text}` : text)
  }
}

/** If `TYPE NAME` names no object, returns those whose names start with it (`DescribeMatchingResources`). */
function* selectByPrefix(session: Session): Steps<LiveTarget[]> {
  const { operands, flags } = session
  if (operands.length !== 2 || operands.join().includes('/') || flags.selector || flags.allNamespaces) return []
  const [target] = (yield* resolveNames(session, operands)) as [Target]
  if (!isNotFound(yield* session.send({ verb: 'get', ...toRequestFields(target) }))) return []
  const all = yield* selectObjects(session, { operands: operands.slice(0, 1), listsByDefault: true })
  return all.filter(({ name }) => name.startsWith(target.name))
}

function* describeEvents(session: Session, target: LiveTarget): Steps<Lines> {
  const { uid, annotations } = target.object.metadata
  // An earlier object of the same name has Events of its own. The kubelet gives a Node's name as its UID, and a static
  // pod has another UID than its mirror.
  const uids = [undefined, target.name, uid, annotations?.['kubernetes.io/config.mirror']]
  const named = yield* listRelated<Event>(session, 'events', target.namespace, toEventSelector(target))
  const rows = sortEvents(named.filter(({ involvedObject }) => uids.includes(involvedObject?.uid))).map((event) => {
    const [age, type, reason, , message] = toEventRow(event, session.now)
    return [type, reason, age, event.source?.component || event.reportingComponent, message]
  })
  return section('Events', table('Type\tReason\tAge\tFrom\tMessage', rows, '----\t------\t----\t----\t-------'))
}

function* runEvents(session: Session): Steps {
  const { allNamespaces, for: reference, noHeaders } = session.flags
  const types = session.flags.types?.flatMap((list) => list.toLowerCase().split(','))
  if (types?.some((type) => type !== 'normal' && type !== 'warning'))
    throw new CommandError('valid --types are Normal or Warning')
  if (session.operands.length > 0 || reference?.includes('/') === false)
    throw new CommandError('name the object as in --for=pod/web')
  const [target] = reference === undefined ? [] : yield* resolveNames(session, [reference])
  const all = yield* listEvents(session, allNamespaces ? undefined : session.namespace, target)
  const events = all.filter(({ type = '' }) => types?.includes(type.toLowerCase()) ?? true)
  if (events.length === 0)
    return session.writeError(`No events found${allNamespaces ? '' : ` in ${session.namespace} namespace`}.\n`)
  const rows = events.map((event) => [event.metadata.namespace ?? '', ...toEventRow(event, session.now)])
  const lines = noHeaders ? rows : [['NAMESPACE', ...EVENT_HEADERS], ...rows]
  session.write(alignTableColumns(lines.map((line) => line.slice(allNamespaces ? 0 : 1))))
}

function* listEvents(session: Session, namespace: string | undefined, target?: Target): Steps<Event[]> {
  const { list } = yield* session.request({
    verb: 'list',
    resource: 'events',
    ...(namespace && { namespace }),
    ...(target && { options: toEventSelector(target) }),
  })
  return sortEvents((list?.objects.values() ?? []) as Event[])
}

const toEventSelector = ({ info, name }: Target) => ({
  fieldSelector: `involvedObject.kind=${info.kind},involvedObject.name=${name}`,
})
const sortEvents = (events: readonly Event[]) =>
  events.toSorted((a, b) => compareStrings(getLastTime(a), getLastTime(b)))
const getFirstTime = (event: Event) => String(event.eventTime ?? event.firstTimestamp ?? '')
const getLastTime = (event: Event) =>
  String(event.series?.lastObservedTime ?? event.lastTimestamp ?? getFirstTime(event))

const EVENT_HEADERS = ['LAST SEEN', 'TYPE', 'REASON', 'OBJECT', 'MESSAGE']

function toEventRow(event: Event, now: number): string[] {
  const { type = '', reason = '', message = '', involvedObject } = event
  const count = event.series?.count ?? event.count ?? 1
  const first = formatAge(getFirstTime(event), now)
  const seen = count > 1 ? `${formatAge(getLastTime(event), now)} (x${count} over ${first})` : first
  return [seen, type, reason, `${involvedObject?.kind}/${involvedObject?.name}`, message.trim()]
}
