/** Tells timelines about a fault whose effects they cannot see. The inspector's page imports this module. */
import type { EventObject } from 'xstate'

/** The event of a `fault` operation that has no effect. */
export interface FaultAnnouncement {
  readonly type: 'announce'
  readonly faultId: number
  readonly isEnd?: boolean
  /** Set if the announcement only extends an active fault to a new container. */
  readonly isContinuation?: true
  readonly text: string
  /** The address of a controller that is stopped, or with `isEnd` started, while its process goes on. */
  readonly controller?: string
}

/** Returns undefined for any other event. */
export const getAnnouncement = (event: EventObject): FaultAnnouncement | undefined =>
  event.type === 'announce' ? (event as FaultAnnouncement) : undefined
