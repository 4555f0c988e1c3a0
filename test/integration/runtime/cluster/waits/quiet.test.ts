import { describe, expect, it } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { awaitQuiet, trackLastChange } from '#runtime/cluster/waits/quiet'

describe('awaitQuiet', () => {
  const booted = createCluster({ nodes: 1 })

  /** Waits for 30 s of quiet, on a value that changes every second until `changesForMs`. */
  function wait(changesForMs: number, withinMs: number, busyForMs = 0) {
    const { clock } = booted.fork()
    const startMs = clock.now
    const getElapsedMs = () => Math.round(clock.now - startMs)
    clock.requireEveryTick()
    const isQuiet = awaitQuiet(clock, {
      quietMs: 30_000,
      withinMs,
      every: 1_000,
      findLastActivityMs: trackLastChange(clock, () => Math.min(getElapsedMs(), changesForMs)),
      isBusy: () => getElapsedMs() < busyForMs,
    })
    return [isQuiet, getElapsedMs()]
  }

  it('counts the quiet period from the last change', () => {
    expect(wait(5_000, 35_000)).toEqual([true, 35_000])
  })

  it('gives up at the limit', () => {
    expect(wait(5_000, 34_000)).toEqual([false, 34_000])
  })

  it('goes on while the caller is busy, without starting the period again', () => {
    expect(wait(0, 90_000, 40_000)).toEqual([true, 40_000])
  })
})
