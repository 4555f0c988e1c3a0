/**
 * The sentences below a statechart in the inspector that say what an actor is waiting for: the events, timers and
 * conditions that can end each active state.
 */

import { groupBy } from '#actor-model/base/collections'
import { findStateExits, isUnguarded } from '#runtime/diagrams/statechart/exits'
import { formatTransitionLabel, type Statechart, type StatechartTransition } from '#runtime/diagrams/statechart/model'
import { type StatechartView, shorten } from '#runtime/diagrams/statechart/view'

const MAX_NAMED_RECHECKS = 4

interface StateExitsProps {
  readonly statechart: Statechart
  /** The paths of innermost states. */
  readonly activeStates: readonly string[]
  /** The main flow, if that is shown. A state is then named after its step. */
  readonly flow: StatechartView | undefined
}

interface Phrase {
  readonly text: string
  readonly tooltip: string
}

const formatWithTargets = (transitions: readonly StatechartTransition[]): string =>
  transitions.map((each) => `${formatTransitionLabel(each, false)} → ${each.targets.join(', ')}`).join('\n')

/** Events that end the state under the same guard share a phrase, such as `on MsgVote, MsgApp if term is higher`. */
function describeEvents(exits: readonly StatechartTransition[]): Phrase[] {
  const events = [...Map.groupBy(exits, ({ trigger }) => trigger)].map(([trigger, transitions]) => {
    const guards = new Set(transitions.map(({ guard }) => guard))
    let condition = guards.size === 1 ? ` if ${transitions[0]?.guard}` : ' in some cases'
    if (transitions.some(isUnguarded)) condition = ''
    return { trigger, transitions, condition, preposition: trigger.startsWith('after ') ? '' : 'on ' }
  })
  return groupBy(events, ({ preposition, condition }) => `${preposition}|${condition}`).map((group) => ({
    text: `${group[0].preposition}${group.map(({ trigger }) => trigger).join(', ')}${group[0].condition}`,
    tooltip: formatWithTargets(group.flatMap(({ transitions }) => transitions)),
  }))
}

function describeExits(statechart: Statechart, path: string): Phrase[] {
  const { onEvent, onCondition, rechecks } = findStateExits(statechart, path)
  const tooltip = formatWithTargets(onCondition)
  if (onCondition.some(isUnguarded)) return [{ text: 'at once', tooltip }]
  if (onCondition.length === 0) return describeEvents(onEvent)
  let text = `when ${[...new Set(onCondition.map(({ guard }) => guard))].join(', or ')}`
  if (rechecks.length > 0) text += ` (checked on ${shorten(rechecks, MAX_NAMED_RECHECKS).join(', ')})`
  return [...describeEvents(onEvent), { text, tooltip: [tooltip, ...rechecks].join('\n') }]
}

function nameState({ statechart, flow }: StateExitsProps, path: string): string {
  const name = statechart.states.find((state) => state.path === path)?.name ?? path
  const step = flow?.nodes.find(({ ownedStates }) => ownedStates?.includes(path))
  if (step === undefined) return name
  // The exits are those of one state, and a step may stand for several.
  const isClear = step.ownedStates?.length === 1 || step.title.toLowerCase() === name
  return isClear ? step.title : `${step.title} (${name})`
}

/** Says which events, timers and conditions can end each active state. Tooltips add every guard and target. */
export function StateExits(props: StateExitsProps) {
  const { statechart, activeStates } = props
  return (
    <section class="state-exits" aria-label="What can end the active state">
      {activeStates.map((path) => {
        const phrases = describeExits(statechart, path)
        const isFinal = statechart.states.some((state) => state.path === path && state.type === 'final')
        let verb = isFinal ? 'is a final state.' : 'has no transition to another state.'
        if (phrases.length > 0) verb = 'can end'
        return (
          <p key={path}>
            <b title={path}>{nameState(props, path)}</b> {verb}
            {phrases.map(({ text, tooltip }, index) => (
              <span title={tooltip}>
                {index > 0 && ';'} {text}
              </span>
            ))}
          </p>
        )
      })}
    </section>
  )
}
