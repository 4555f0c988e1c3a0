/**
 * Chooses which fault points the default fault search tries, and reports how many it has tried. A site is a place from
 * which the user's code makes calls, and a point is one fault at one site. For example, a controller's creation of a
 * ConfigMap is a site, and losing the response to that call is a point.
 *
 * Each point needs a run of its own, and the option `budget` limits those runs, so their order matters. The script is
 * the user's test function, and the look-ahead is the simulated time for which a run goes on after it.
 */

import { uniqueBy } from '#actor-model/base/collections'
import { listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import type { Cluster } from '#runtime/cluster/cluster'
import { type Fault, getTimerTrigger } from '#runtime/faults/kinds'
import { type PointCoverage, type RunResult, selectFiredFaults } from '../engine/verdict.ts'
import { type FaultSite, listSites } from './systematic/fault-points.ts'
import { WriteObserver } from './systematic/writes.ts'

/** The observation of the user's code in a run without faults. */
export interface SiteObservation {
  /** Ends the observation of controllers and programs. Spawned actors have sites in the look-ahead too. */
  endScript(): void
  /** Ends the observation, and lists the sites. */
  finish(): FaultSite[]
}

/**
 * Starts to observe the user's code in a run without faults.
 *
 * @param action The action of the script that begins now. The points count their requests and timers from it.
 */
export function observeSites(cluster: Cluster, action: number): SiteObservation {
  const observer = new WriteObserver(cluster, 'user code')
  let ofScript: readonly FaultSite[] | undefined
  return {
    endScript() {
      ofScript = listSites(observer)
      if (listSpawnedActors(cluster.system).length === 0) observer.unsubscribe()
    },
    finish() {
      observer.unsubscribe()
      const all = listSites(observer)
      const sites = [...all.filter(isOfActor), ...(ofScript ?? all).filter((site) => !isOfActor(site))]
      return sites.map((site) => ({ ...site, faults: site.faults.map((fault) => ({ ...fault, anchor: { action } })) }))
    },
  }
}

const isOfActor = ({ ranks }: FaultSite): boolean => ranks !== undefined

/** @param kinds The option `faults`, as a list. */
function isSelected(fault: Fault, kinds: readonly string[]): boolean {
  if (kinds.includes('default') || kinds.includes('all')) return true
  return kinds.includes(fault.kind) || (kinds.includes('pods') && 'pods' in fault)
}

/**
 * Lists the points in the order in which they are tried. The sites take turns, writes first, and handshakes wait until
 * the others have finished. Of several sites with one key, only the first counts. The faults of a spawned actor have their
 * own ranks, but the first of each kind comes at once, so that no number of sites keeps a kind out of the budget. The
 * sites of overlapping events come last, so that the option `overlap` takes no run away from the other paths.
 *
 * @param selection The option `faults`.
 */
export function orderPoints(sites: readonly FaultSite[], selection: string | readonly string[] = 'default'): Fault[] {
  const distinct = uniqueBy(sites, ({ key }) => key)
  distinct.sort((a, b) => Number(a.isRead) - Number(b.isRead))
  const isWanted = (fault: Fault): boolean => isSelected(fault, [selection].flat())
  const takeTurns = (group: readonly FaultSite[]): Fault[] => {
    const rotated = group
      .filter((site) => !isOfActor(site))
      .flatMap((site, position) => {
        const faults = site.faults.filter(isWanted)
        // Each site begins with another fault, so that a budget does not leave out the same kinds everywhere.
        return faults.map((_, turn) => ({ turn, fault: faults[(position + turn) % faults.length] as Fault }))
      })
    const ranked = group
      .flatMap(({ faults, ranks = [] }) => ranks.map((turn, i) => ({ turn, fault: faults[i] as Fault })))
      .filter(({ fault }) => isWanted(fault))
      .sort((a, b) => a.turn - b.turn)
    const leading = uniqueBy(ranked, ({ fault }) => `${fault.kind} ${getTimerTrigger(fault) !== undefined}`)
    const others = [...rotated, ...ranked.filter((point) => !leading.includes(point))].sort((a, b) => a.turn - b.turn)
    return [...leading, ...others].map(({ fault }) => fault)
  }
  const ordinary = distinct.filter(({ isOfOverlap }) => !isOfOverlap)
  return [
    ...takeTurns(ordinary.filter(({ isAuxiliary }) => !isAuxiliary)),
    ...takeTurns(ordinary.filter(({ isAuxiliary }) => isAuxiliary)),
    ...takeTurns(distinct.filter(({ isOfOverlap }) => isOfOverlap)),
  ]
}

/** @param results The runs of the points. */
export function countPoints(results: readonly RunResult[], total: number): PointCoverage {
  const judged = results.filter(({ skipReason }) => skipReason === undefined)
  const tried = judged.filter((result) => selectFiredFaults(result).length > 0).length
  const skipped = results.length - judged.length
  return { tried, unfired: judged.length - tried, ...(skipped > 0 && { skipped }), total }
}
