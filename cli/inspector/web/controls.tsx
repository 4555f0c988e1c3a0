import { useRef, useState } from 'preact/hooks'
import type { FaultMenu, InspectorCommand } from '#cluster/live-session'
import { summarizeHosts } from '#inspection/hosts'
import type { TraceSource } from './sources.ts'
import type { PanelProps } from './state.ts'

/** The label is beside the control rather than around it, so that the options are not part of its text. */
const Label = ({ name }: { name: string }) => <label for={name}>{name}</label>

const Choice = ({ name, options }: { name: string; options: readonly string[] }) => (
  <>
    <Label name={name} />
    <select id={name} name={name}>
      {options.map((option) => (
        <option key={option} value={option}>
          {option === '*' ? 'all others' : option.split('/').slice(-2).join('/')}
        </option>
      ))}
    </select>
  </>
)

/** Injects a fault of any kind, and ends the open ones. */
function FaultPicker({ menu, send }: { menu: FaultMenu; send: (command: InspectorCommand) => void }) {
  const [index, setIndex] = useState(0)
  const input = useRef<HTMLInputElement>(null)
  const { name = '', usage, summary } = menu.kinds[index] ?? {}
  const inject = () => send({ type: 'fault', fault: name, args: input.current?.value.match(/\S+/g) ?? [] })
  return (
    <>
      <p>
        <Label name="Fault" />
        <select id="Fault" onChange={({ currentTarget }) => setIndex(currentTarget.selectedIndex)}>
          {menu.kinds.map((kind) => (
            <option key={kind.name}>{kind.name}</option>
          ))}
        </select>
      </p>
      <p>
        <Label name="Arguments" />
        <input ref={input} id="Arguments" placeholder={usage || 'name=value'} />
        <button onClick={inject}>Inject</button>
      </p>
      <p class="muted">{summary}</p>
      {menu.open.map(({ id, text }) => (
        <p key={id}>
          <span class="clip" title={text}>
            {text}
          </span>
          <button onClick={() => send({ type: 'endFault', id })}>End</button>
        </p>
      ))}
    </>
  )
}

/** The controls that change a live cluster. They act on its current state, even while an earlier step is shown. */
export function Controls({
  trace,
  select,
  source,
  faults,
}: PanelProps & { source: TraceSource; faults: FaultMenu | undefined }) {
  const [error, setError] = useState('')
  const form = useRef<HTMLFormElement>(null)
  const read = (name: string) => String(new FormData(form.current ?? undefined).get(name) ?? '')
  const send = (command: InspectorCommand) => {
    setError('')
    select({ step: undefined })
    source.send?.(command).catch((failure: Error) => setError(failure.message))
  }
  const sendFault = (fault: string, ...args: string[]) => send({ type: 'fault', fault, args })
  const runOnObject = (verb: string, key: string, flag: string) => {
    const [resource, namespace, name] = key.split('/')
    send({ type: 'kubectl', line: [verb, `${resource}/${name}`, flag, `--namespace=${namespace}`] })
  }
  const now = trace.steps.length - 1
  const listKeys = (...resources: string[]) =>
    resources.flatMap((resource) => trace.listObjects(resource, now).map(({ key }) => key))
  const [workloads, pods] = [listKeys('deployments.apps', 'statefulsets.apps'), listKeys('pods')]
  const hosts = summarizeHosts(trace, now).filter(({ processes }) => processes.length > 0)
  const hostNames = hosts.map(({ name }) => name)
  return (
    <form
      ref={form}
      aria-label="Controls"
      onSubmit={(event) => event.preventDefault()}
      onKeyDown={(event) => event.key === 'Enter' && event.target instanceof HTMLInputElement && event.preventDefault()}
    >
      {error && (
        <pre class="banner" role="alert">
          {error}
        </pre>
      )}
      <h2>Workloads</h2>
      <p>
        <Choice name="Workload" options={workloads} />
      </p>
      <p>
        <Label name="Replicas" />
        <input name="Replicas" id="Replicas" type="number" min={0} defaultValue="5" />
        <button
          disabled={workloads.length === 0}
          onClick={() => runOnObject('scale', read('Workload'), `--replicas=${read('Replicas')}`)}
        >
          Scale
        </button>
      </p>
      <p>
        <Choice name="Pod" options={pods} />
        <button disabled={pods.length === 0} onClick={() => runOnObject('delete', read('Pod'), '--wait=false')}>
          Delete pod
        </button>
      </p>
      <h2>Faults</h2>
      <p>
        <Choice name="Process" options={hosts.flatMap(({ processes }) => processes.map(({ address }) => address))} />
        <button onClick={() => sendFault('crash', read('Process'))}>Crash</button>
      </p>
      <p>
        <Choice name="Host" options={hostNames} />
        <button onClick={() => sendFault('power', 'off', read('Host'))}>Power off</button>
        <button onClick={() => sendFault('power', 'on', read('Host'))}>Power on</button>
      </p>
      <p>
        <Choice name="Peer" options={['*', ...hostNames]} />
        <button onClick={() => sendFault('partition', read('Host'), read('Peer'))}>Partition</button>
        <button onClick={() => sendFault('heal', read('Host'), read('Peer'))}>Heal</button>
      </p>
      {faults && <FaultPicker menu={faults} send={send} />}
    </form>
  )
}
