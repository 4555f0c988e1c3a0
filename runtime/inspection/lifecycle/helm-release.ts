/** The statuses of one revision of a Helm release. Every status that `helm` stores comes from this machine. */
import { createMachine } from 'xstate'
import { getOwnProperty } from '#base/collections/own-property'
import { stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'

/**
 * A command that is interrupted leaves its revision pending or `uninstalling`, so later commands accept those too.
 * Upstream: install.go, upgrade.go, rollback.go and uninstall.go in Helm's pkg/action.
 */
export const helmReleaseLifecycleMachine = createMachine({
  id: 'helm-release-lifecycle',
  types: {} as { events: { type: ReleaseEvent } },
  initial: 'present',
  states: {
    present: {
      initial: 'unknown',
      states: {
        unknown: {
          description: 'A new revision, before it is stored.',
          on: {
            install: 'pending.pending-install',
            upgrade: 'pending.pending-upgrade',
            rollback: 'pending.pending-rollback',
          },
        },
        pending: {
          initial: 'pending-install',
          states: { 'pending-install': {}, 'pending-upgrade': {}, 'pending-rollback': {} },
          on: { succeed: 'deployed', fail: 'failed' },
        },
        deployed: {},
        failed: {},
        superseded: {},
        uninstalling: { on: { succeed: '#helm-release-lifecycle.uninstalled' } },
      },
      on: { supersede: '.superseded', uninstall: '.uninstalling' },
    },
    uninstalled: { description: 'Stored only with --keep-history.', on: { supersede: 'present.superseded' } },
  },
})

export type ReleaseEvent = 'install' | 'upgrade' | 'rollback' | 'uninstall' | 'succeed' | 'fail' | 'supersede'

const STATES_BY_STATUS = {
  unknown: { present: 'unknown' },
  'pending-install': { present: { pending: 'pending-install' } },
  'pending-upgrade': { present: { pending: 'pending-upgrade' } },
  'pending-rollback': { present: { pending: 'pending-rollback' } },
  deployed: { present: 'deployed' },
  failed: { present: 'failed' },
  superseded: { present: 'superseded' },
  uninstalling: { present: 'uninstalling' },
  uninstalled: 'uninstalled',
} as const

export type ReleaseStatus = keyof typeof STATES_BY_STATUS

/** @throws {Error} When the status does not accept the event, which is a bug in the verb that has sent it. */
export function getNextStatus(status: ReleaseStatus, type: ReleaseEvent): ReleaseStatus {
  // Anyone can write a release's Secret, with any text as its status.
  const value = getOwnProperty(STATES_BY_STATUS, status) ?? STATES_BY_STATUS.unknown
  const current = helmReleaseLifecycleMachine.resolveState({ value, context: {} })
  if (!current.can({ type })) throw new Error(`a Helm revision that is ${status} does not accept the event "${type}"`)
  const { snapshot } = stepInterpretedMachine(helmReleaseLifecycleMachine, current, { type })
  return formatStateValue(snapshot.value).split('.').at(-1) as ReleaseStatus
}
