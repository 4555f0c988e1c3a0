/** The signals that the simulated processes know. */

export type SignalName = keyof typeof SIGNAL_NUMBERS
export const SIGNAL_NUMBERS = {
  HUP: 1,
  INT: 2,
  QUIT: 3,
  KILL: 9,
  USR1: 10,
  USR2: 12,
  TERM: 15,
  CONT: 18,
  STOP: 19,
} as const

/** How an init program or npm passes signals on: to its child, or to the child's whole process group. */
export interface SignalForwarding {
  readonly to: 'child' | 'group'
  /** By default, every signal that can be caught is passed on. */
  readonly only?: readonly SignalName[]
  /** If set, the process then exits with this code, and does not wait for its child. */
  readonly exitCode?: number
}
