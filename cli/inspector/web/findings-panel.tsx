/** The result of a manifest check: the table of experiments, the findings, and the timeline of the selected run. */
import { useMemo } from 'preact/hooks'
import { plotTimeSeries } from '#inspection/pictures/timeline-diagram'
import { VERDICT_LABELS } from '#inspection/pictures/verdict-labels'
import type { CheckSummary } from '../protocol.ts'
import type { PanelProps } from './state.ts'
import { TimelineView, TraceTimeline } from './timeline-view.tsx'

type Props = PanelProps & { readonly check: CheckSummary }

const LABELS = { passed: 'ok', down: 'down', warning: 'warn', error: 'FAIL', untested: '?', existing: 'old' }
const VERDICT_STATUSES = { passed: 'passed', failed: 'error', inconclusive: 'warning' }

function ExperimentTable({ check: { experiments, workloads, runs }, select }: Props) {
  const findRun = (name: string, object: string, field: 'workloads' | 'failedObjects') =>
    runs.findIndex((run) => run.experiment === name && run[field].includes(object))
  return (
    <table>
      <thead>
        <tr>
          <th>Workload</th>
          {experiments.map(({ name }) => (
            <th>{name}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {workloads.map(({ object, results }) => (
          <tr>
            <td>{object}</td>
            {experiments.map(({ name }) => {
              const status = results[name] ?? 'not-run'
              if (status === 'not-run')
                return (
                  <td class="muted" title="Not run">
                    –
                  </td>
                )
              const run = String(
                findRun(name, object, status === 'passed' || status === 'down' ? 'workloads' : 'failedObjects'),
              )
              return (
                <td>
                  <button
                    class="badge"
                    data-status={status}
                    aria-label={`${name} of ${object}: ${status}`}
                    onClick={() => select({ run })}
                  >
                    {LABELS[status]}
                  </button>
                </td>
              )
            })}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

export function FindingsPanel(props: Props) {
  const { check, selection, select } = props
  const index = Number(selection.run) in check.runs ? Number(selection.run) : check.tracedRun
  const run = check.runs[index] as CheckSummary['runs'][number]
  const plots = useMemo(() => plotTimeSeries(run.series), [run])
  return (
    <div class="findings column grow">
      <div class="toolbar">
        <h3 data-status={VERDICT_STATUSES[check.status]}>{VERDICT_LABELS[check.status]}</h3>
        {check.summary}
      </div>
      <div class="scroll short">
        <ExperimentTable {...props} />
      </div>
      <div class="split">
        <section class="scroll padded" aria-label="Findings">
          <h2>Findings</h2>
          {check.findings.length === 0 && <p>None.</p>}
          {check.findings.map(
            ({ severity, status, location, verified, details: [message, ...details], run: findingRun }) => (
              <details class="card" open={findingRun === index}>
                <summary
                  onClick={(event) => {
                    event.preventDefault()
                    select({ run: String(findingRun) })
                  }}
                >
                  <span class="badge" data-status={status === 'existing' ? status : severity}>
                    {status} {severity}
                  </span>{' '}
                  <b>{location}</b>{' '}
                  {verified && (
                    <span class="badge" data-status="passed">
                      fix verified
                    </span>
                  )}
                  <div>{message}</div>
                </summary>
                {details.map((line) => (
                  <pre>{line}</pre>
                ))}
              </details>
            ),
          )}
          {check.sections.map(({ title, items }) => (
            <>
              <h2>{title}</h2>
              {items.map((item) => (
                <pre>{item}</pre>
              ))}
            </>
          ))}
          {check.assumptions.length > 0 && <h2>Assumptions</h2>}
          {check.assumptions.map((line) => (
            <pre>{line}</pre>
          ))}
        </section>
        <section class="scroll padded" aria-label="Run">
          <h2>Timeline</h2>
          <select
            aria-label="Experiment"
            value={index}
            onChange={(event) => select({ run: event.currentTarget.value })}
          >
            {check.runs.map(({ label }, i) => (
              <option value={i}>{label}</option>
            ))}
          </select>
          <p class="muted">
            {index === check.tracedRun
              ? 'The other views show this run. Click the timeline to see why.'
              : 'The other views show another run. To trace a finding, add --report to its replay command.'}
          </p>
          {run.notes.map((note) => (
            <div>{note}</div>
          ))}
          {index === check.tracedRun ? (
            <TraceTimeline {...props} select={(changes) => select({ ...changes, view: 'summary' })} />
          ) : (
            <TimelineView diagram={plots} />
          )}
        </section>
      </div>
    </div>
  )
}
