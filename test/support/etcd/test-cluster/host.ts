/** A member's host in the test cluster: its process state, disk and timers. */
import type { AnyMachineSnapshot } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'

export interface MemberHost {
  snapshot: AnyMachineSnapshot | undefined
  disk: SortedMap<unknown>
  /** The disk states a power loss could leave: the last synced state, then the state after each later write. */
  crashStates: SortedMap<unknown>[]
  incarnation: number
  timers: Map<string, number>
  pausedUntil: number
}

export const createMemberHost = (): MemberHost => ({
  snapshot: undefined,
  disk: SortedMap.of(),
  crashStates: [SortedMap.of()],
  incarnation: 0,
  timers: new Map(),
  pausedUntil: 0,
})

export function writeToHostDisk(member: MemberHost, key: string, value: unknown): SortedMap<unknown> {
  member.disk = value === undefined ? member.disk.delete(key) : member.disk.set(key, value)
  return member.disk
}
