/**
 * An immutable table of an actor's open calls and streams. The forks of a simulation, which are its copies, share it.
 */

import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'

/** The client side of an open call or stream. */
export interface OpenChannel {
  readonly channel: string
  /** A channel that is opened later has a higher number. */
  readonly number: number
  readonly to: Address
  readonly kind: 'call' | 'stream'
  /** The connect timeout, set only if the channel uses a dedicated connection. */
  readonly connectMs?: number
}

/** Above this many channels, as in a load balancer, the table switches from a list to an index. */
const LINEAR_SEARCH_LIMIT = 16

interface ChannelIndex {
  readonly byName: SortedMap<OpenChannel>
  readonly byNumber: SortedMap<OpenChannel>
}
const EMPTY_INDEX: ChannelIndex = { byName: SortedMap.of(), byNumber: SortedMap.of() }

export class ChannelTable {
  static readonly empty = new ChannelTable([], undefined)
  /** The channels while the table is small. Empty when `index` is in use. */
  private readonly list: readonly OpenChannel[]
  private readonly index: ChannelIndex | undefined

  private constructor(list: readonly OpenChannel[], index: ChannelIndex | undefined) {
    this.list = list
    this.index = index
  }

  /** All open channels, oldest first. */
  get all(): readonly OpenChannel[] {
    return this.index === undefined ? this.list : this.index.byNumber.values()
  }

  getByName(name: string): OpenChannel | undefined {
    return this.index === undefined ? this.list.find(({ channel }) => channel === name) : this.index.byName.get(name)
  }

  getByNumber(number: number): OpenChannel | undefined {
    if (this.index !== undefined) return this.index.byNumber.get(toSortableKey(number))
    return this.list.find((open) => open.number === number)
  }

  /** Adds a channel, which must be the newest and have an unused name. */
  with(channel: OpenChannel): ChannelTable {
    if (this.index === undefined && this.list.length < LINEAR_SEARCH_LIMIT)
      return new ChannelTable(this.list.toSpliced(this.list.length, 0, channel), undefined)
    return new ChannelTable([], addToIndex(this.index ?? this.list.reduce(addToIndex, EMPTY_INDEX), channel))
  }

  /** Removes a channel, which must be in the table. */
  without({ channel: name, number }: OpenChannel): ChannelTable {
    const { list, index } = this
    if (index === undefined) {
      const position = list.findIndex((open) => open.number === number)
      return list.length === 1 ? ChannelTable.empty : new ChannelTable(list.toSpliced(position, 1), index)
    }
    const byNumber = index.byNumber.delete(toSortableKey(number))
    if (byNumber.size <= LINEAR_SEARCH_LIMIT / 2) return new ChannelTable(byNumber.values(), undefined)
    return new ChannelTable([], { byName: index.byName.delete(name), byNumber })
  }
}

const addToIndex = ({ byName, byNumber }: ChannelIndex, channel: OpenChannel): ChannelIndex => ({
  byName: byName.set(channel.channel, channel),
  byNumber: byNumber.set(toSortableKey(channel.number), channel),
})
