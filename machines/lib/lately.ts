/** The last few of something, for who would else work out again what was just worked out. Only time is saved by it. */
export class Lately<T> {
  private readonly items: T[] = []
  private readonly most: number
  private turn = 0

  constructor(most: number) {
    this.most = most
  }

  find(is: (item: T) => boolean): T | undefined {
    return this.items.find(is)
  }

  /** Takes the place of the oldest. @returns the item */
  keep(item: T): T {
    this.items[this.turn] = item
    this.turn = (this.turn + 1) % this.most
    return item
  }
}

/** The very same items, in the same order. */
export const areTheSame = (some: readonly unknown[], others: readonly unknown[]): boolean =>
  some === others || (some.length === others.length && some.every((item, i) => item === others[i]))
