/**
 * Merges the events of all watches and commands on a real cluster into the one sequence that the test sees. Each
 * resource has its own watch, so a pod's write can arrive after the ReplicaSet's write that it has caused. The queue
 * holds each write for a moment, and sorts the waiting writes by `resourceVersion`.
 */
import type { WorkerEvent } from '../protocol.ts'
import { getVersion } from './resource-watch.ts'

/** Watches of different resources are not ordered, so a write waits this long for earlier ones to overtake it. */
const REORDER_MS = 50

export class EventQueue {
  private readonly emit: (event: WorkerEvent) => void
  private readonly held: WorkerEvent[] = []
  private isPaused = false

  constructor(emit: (event: WorkerEvent) => void) {
    this.emit = emit
  }

  /** An event that is no write follows everything before it, and nothing overtakes it. */
  add(event: WorkerEvent): void {
    if (event.type !== 'write') {
      this.held.push(event)
      this.release(this.held.length)
      return
    }
    const version = getVersion(event.object)
    const previous = this.held.findLastIndex((each) => each.type !== 'write' || getVersion(each.object) <= version)
    this.held.splice(previous + 1, 0, event)
    setTimeout(() => this.release(this.held.indexOf(event) + 1), REORDER_MS)
  }

  /** Holds all events, since each would advance the test's time. */
  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
    this.release(this.held.length)
  }

  private release(count: number): void {
    if (!this.isPaused) for (const event of this.held.splice(0, count)) this.emit(event)
  }
}
