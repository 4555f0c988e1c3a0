/**
 * Shows which pods get the requests of the selected route, Service or proxy, and which are being added or removed. For
 * a cloud load balancer, it shows the health of each node.
 */

import { useMemo } from 'preact/hooks'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { shortenGeneratedNames } from '#runtime/inspection/pictures/rows/names'
import { skipOpeningSteps } from '#runtime/inspection/summaries/processes'
import { listRouteTargets } from '#runtime/inspection/summaries/route-targets'
import { type PanelProps, showActor } from '../state.ts'

const STATE_CLASSES = {
  'being added': 'pending',
  'in use': 'good',
  'being removed': 'pending',
  'not checked yet': 'pending',
  healthy: 'good',
  unhealthy: 'bad',
}

export function RouteTargets({ trace, step, selection, select }: PanelProps) {
  const selected = selection.object ?? selection.component ?? selection.actor
  const targets = useMemo(
    () => (selected === undefined ? [] : listRouteTargets(trace, selected, skipOpeningSteps(trace, step))),
    [trace, selected, step],
  )
  if (targets.length === 0) return null
  return (
    <section class="scroll fault-facts" aria-label="Targets at this time">
      {[...Map.groupBy(targets, ({ route }) => route)].map(([route, ofRoute]) => (
        <>
          <h4 class="wrap">Targets of {route}</h4>
          {ofRoute.map(({ address, name, state, untilMs, failedChecks }) => (
            <button class="row" onClick={() => select(showActor(address))}>
              <span class="wrap">
                {shortenGeneratedNames(trace, name)} <span class={STATE_CLASSES[state]}>{state}</span>
                {failedChecks !== undefined && (
                  <span class="bad">
                    , but {failedChecks === 1 ? 'its last check' : `its last ${failedChecks} checks`} failed
                  </span>
                )}
                {untilMs !== undefined && <span class="muted"> until {formatSimulatedTime(untilMs)}</span>}
              </span>
            </button>
          ))}
        </>
      ))}
    </section>
  )
}
