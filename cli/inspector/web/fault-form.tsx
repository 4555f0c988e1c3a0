import { useState } from 'preact/hooks'
import type { FaultMenu, InspectorCommand } from '#cluster/control/live-session'
import { summarizeHosts } from '#inspection/summaries/hosts'
import type { ClusterTrace } from '#inspection/trace/trace'
import type { TraceSource } from './sources.ts'
import type { PanelProps } from './state.ts'

/** Suggests values for a fault's first argument, which `usage` names. */
function listTargets(trace: ClusterTrace, usage: string): string[] {
  const hosts = summarizeHosts(trace, trace.steps.length - 1).filter(({ processes }) => processes.length > 0)
  if (usage.startsWith('<process')) return hosts.flatMap(({ processes }) => processes.map(({ address }) => address))
  if (usage.startsWith('<node')) return hosts.filter(({ nodeStatus }) => nodeStatus).map(({ name }) => name)
  if (/^<(host|from)/.test(usage)) return hosts.map(({ name }) => name)
  return []
}

/** Injects a fault of any kind, and ends the open ones. It acts on the present, even while an earlier step is shown. */
export function FaultForm({ trace, select, source, menu }: PanelProps & { source: TraceSource; menu: FaultMenu }) {
  const [index, setIndex] = useState(0)
  const [text, setText] = useState('')
  const [targets, setTargets] = useState<readonly string[]>([])
  const [error, setError] = useState('')
  const { name = '', usage = '', summary } = menu.kinds[index] ?? {}
  const send = (command: InspectorCommand) => {
    setError('')
    select({ step: undefined })
    source.send?.(command).catch((failure: Error) => setError(failure.message))
  }
  const inject = (event: Event) => {
    event.preventDefault()
    send({ type: 'fault', fault: name, args: text.match(/\S+/g) ?? [] })
  }
  const chooseKind = (chosen: number) => {
    setIndex(chosen)
    setText('')
    setError('')
  }
  return (
    <form class="faults" aria-label="Faults" onSubmit={inject}>
      <div class="scroll">
        {menu.open.map((fault) => (
          <p key={fault.id}>
            <span class="clip bad" title={fault.text}>
              {fault.text}
            </span>
            <button type="button" onClick={() => send({ type: 'endFault', id: fault.id })}>
              End
            </button>
          </p>
        ))}
      </div>
      {error && (
        <pre class="banner" role="alert">
          {error}
        </pre>
      )}
      <p>
        <label for="fault-kind">Fault</label>
        <select id="fault-kind" title={summary} onChange={(event) => chooseKind(event.currentTarget.selectedIndex)}>
          {menu.kinds.map((kind) => (
            <option key={kind.name} title={kind.summary}>
              {kind.name}
            </option>
          ))}
        </select>
        <input
          class="grow"
          aria-label="Arguments"
          list="fault-targets"
          autocomplete="off"
          placeholder={usage || 'name=value'}
          title={summary}
          value={text}
          onFocus={() => setTargets(listTargets(trace, usage))}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <datalist id="fault-targets">
          {targets.map((target) => (
            <option key={target} value={target} />
          ))}
        </datalist>
        <button>Inject</button>
      </p>
    </form>
  )
}
