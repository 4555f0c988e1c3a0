/** The result of a manifest check: its findings, and the table of its experiments. */
import type { CheckSummary } from '../../protocol.ts'
import type { PanelProps } from '../state.ts'

type Props = PanelProps & { readonly check: CheckSummary }

const LABELS = { passed: 'ok', down: 'down', warning: 'warn', error: 'FAIL', untested: '?', existing: 'old' }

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
                <td data-experiment={name}>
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

/** A line of the terminal's output, without the indentation of its column of labels. */
function Detail({ line }: { line: string }) {
  const [prefix, label] = /^([A-Z][a-z ]+:) +|^ {10}/.exec(line) ?? []
  return (
    <pre>
      {label && <b>{label} </b>}
      {line.slice(prefix?.length)}
    </pre>
  )
}

export function FindingsPanel(props: Props) {
  const { check, selection, select } = props
  const index = Number(selection.run) in check.runs ? Number(selection.run) : check.tracedRun
  const run = check.runs[index] as CheckSummary['runs'][number]
  return (
    <section class="scroll findings" aria-label="Findings">
      {check.findings.length === 0 && <p>There are no findings.</p>}
      {check.findings.map(
        ({ severity, status, location, verified, details: [message, ...details], run: findingRun }) => (
          <details class="card" name="finding" open={check.findings.length === 1} aria-current={findingRun === index}>
            <summary onClick={() => select({ run: String(findingRun) })}>
              <span class="badge" data-status={status === 'existing' ? status : severity}>
                {status} {severity}
              </span>{' '}
              {verified && (
                <span class="badge" data-status="passed">
                  fix verified
                </span>
              )}{' '}
              <b>{message}</b>
              <div class="muted">{location}</div>
            </summary>
            {details.map((line) => (
              <Detail line={line} />
            ))}
          </details>
        ),
      )}
      <h2>Experiments</h2>
      <div class="scroll">
        <ExperimentTable {...props} />
      </div>
      <h2>Run on the timeline</h2>
      <select aria-label="Experiment" value={index} onChange={(event) => select({ run: event.currentTarget.value })}>
        {check.runs.map(({ label }, i) => (
          <option value={i}>{label}</option>
        ))}
      </select>
      {run.notes.map((note) => (
        <p>{note}</p>
      ))}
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
  )
}
