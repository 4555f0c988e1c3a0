/** Recognizes the machines of XState 4 and 6, which would otherwise fail somewhere deep inside the library. */
import { UnsupportedActorError } from '#actor-model/options/usage-error'

/** XState's objects do not name its version, so this goes by their members. Returns undefined for any other value. */
export function findOtherXStateVersion(logic: unknown): 4 | 6 | undefined {
  if (typeof logic !== 'object' || logic === null || !('transition' in logic)) return undefined
  if (!('getInitialSnapshot' in logic)) return 'initialState' in logic ? 4 : undefined
  // The first previews of version 6 have only the second member, and only in machines.
  return 'initialTransition' in logic || 'internalEventDescriptors' in logic ? 6 : undefined
}

/** @param subject What has that version, such as `drawStatechart: the machine`. */
export const formatOtherXStateVersion = (subject: string, version: number): string =>
  `${subject} is from XState ${version}, but kube-orrery supports only XState 5. Run npm install xstate@5, and write the machine for that version.`

/**
 * Every public call that takes a machine or other actor logic calls this first.
 *
 * @throws {UnsupportedActorError} When the value is from XState 4 or 6.
 */
export function rejectOtherXStateVersion(logic: unknown, subject: string): void {
  const version = findOtherXStateVersion(logic)
  if (version !== undefined) throw new UnsupportedActorError(formatOtherXStateVersion(subject, version))
}
