/**
 * The inspector's searchable tree of the actors that are running at the current step. Plumbing means the actors that
 * only support others, such as reflectors, API clients and event recorders. A row with the `id` -1 is no actor, but a
 * host or a branch of plumbing.
 */

import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { groupBy } from '#actor-model/base/collections'
import { isPlumbing } from '#machines/components'
import { shortenAddress } from '#runtime/inspection/recording/labels'
import { findLastWorker } from '#runtime/inspection/summaries/component-state'
import { useScrollToCurrent } from '../frame.tsx'
import { usePaging } from '../paged.tsx'
import { type PanelProps, showActor, showMachine } from '../state.ts'
import { Words } from '../words.tsx'

const listActorRows = (trace: PanelProps['trace'], step: number) =>
  trace.listRunningActors(step).flatMap((id) => {
    const actor = trace.actors[id]
    if (actor === undefined) return []
    const { address, host, machine, process } = actor
    const parent = address === process ? host : (trace.actors[actor.parent]?.address ?? host)
    return {
      id,
      address,
      machine,
      parent,
      name: shortenAddress(address.replace(`/${host}`, '')),
    }
  })

type Row = ReturnType<typeof listActorRows>[number]

/** Moves the plumbing below each actor into one closed branch, which follows the other children. */
function foldPlumbing(actors: readonly Row[]): Row[] {
  const plumbing = actors.filter(({ machine }) => isPlumbing(machine))
  const folded = groupBy(plumbing, ({ parent }) => parent).flatMap((rows) => {
    const { parent } = rows[0]
    const branch = { id: -1, address: `${parent} plumbing`, machine: '', parent, name: `plumbing (${rows.length})` }
    return [branch, ...rows.map((row) => ({ ...row, parent: branch.address }))]
  })
  return [...actors.filter(({ machine }) => !isPlumbing(machine)), ...folded]
}

/** Opens any machine: as its actor that has worked last, which may have ended, or else as a plain statechart. */
function MachinePicker({ trace, step, selection, select }: PanelProps) {
  const open = (machine: string) => {
    const ids = trace.actors.flatMap((each, id) => (each.machine === machine ? id : []))
    const actor = trace.actors[findLastWorker(trace, ids, step)] ?? trace.actors[ids[0] ?? -1]
    select(actor ? showActor(actor.address) : showMachine(machine))
  }
  const current = selection.machine ?? trace.actors[trace.findActor(selection.actor ?? '', step)]?.machine
  return (
    <p class="machine-picker">
      <label for="machine">Machine</label>
      <select id="machine" class="grow" value={current ?? ''} onChange={(event) => open(event.currentTarget.value)}>
        {[...trace.statecharts.keys()].sort().map((id) => (
          <option key={id}>{id}</option>
        ))}
      </select>
    </p>
  )
}

function ActorButton({ id, address, name, ...props }: PanelProps & Pick<Row, 'id' | 'address' | 'name'>) {
  const { trace, step, selection, select } = props
  return (
    <button
      class="row"
      title={address}
      aria-current={address === selection.actor}
      onClick={() => select(showActor(address))}
    >
      <span class="wrap">
        {name.split(/(?<=\/)/).map((part) => [<Words text={part} />, <wbr />])}{' '}
        <span class="muted">{trace.getStates(id, step)[0]?.split('.').slice(0, 3).at(-1)}</span>
      </span>
    </button>
  )
}

/** The running actors by host, process and parent. A search lists those whose address, machine or state matches. */
export function ActorTree(props: PanelProps) {
  const { trace, step, selection } = props
  const [query, setQuery] = useState('')
  const [toggled, setToggled] = useState<Readonly<Record<string, boolean>>>({})
  const actors = listActorRows(trace, step)
  const hosts = (trace.topologies.at(-1)?.hosts ?? []).map(({ name }) => ({
    id: -1,
    address: name,
    machine: '',
    parent: '',
    name,
  }))
  const children = Map.groupBy([...hosts, ...(trace.isCluster ? foldPlumbing(actors) : actors)], ({ parent }) => parent)
  const containsSelection = (parent: string): boolean =>
    (children.get(parent) ?? []).some(({ address }) => address === selection.actor || containsSelection(address))
  const isOpen = (address: string) =>
    toggled[address] ?? ((hosts.length < 10 && !address.includes('/')) || containsSelection(address))
  const toggle = (address: string) => setToggled({ ...toggled, [address]: !isOpen(address) })
  const flatten = (parent: string, depth: number): ((typeof actors)[number] & { depth: number })[] =>
    (children.get(parent) ?? []).flatMap((row) => [
      { ...row, depth },
      ...(isOpen(row.address) ? flatten(row.address, depth + 1) : []),
    ])
  const terms = query.toLowerCase().split(' ').filter(Boolean)
  const search = () =>
    actors
      .filter(({ id, address, machine }) =>
        terms.every((term) => `${address} ${machine} ${trace.getStates(id, step)}`.toLowerCase().includes(term)),
      )
      .map((actor) => ({ ...actor, name: actor.address, depth: 0 }))
  const [rows, more] = usePaging(terms.length > 0 ? search() : flatten('', 0), 200)
  const searchBox = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => searchBox.current?.focus(), [])
  const list = useScrollToCurrent(selection.actor)
  return (
    <aside class="tree" aria-label="Actors">
      <MachinePicker {...props} />
      <input
        ref={searchBox}
        type="search"
        aria-label="Search actors"
        placeholder={`Search ${actors.length} actors  ( / )`}
        onInput={(event) => setQuery(event.currentTarget.value)}
      />
      <div ref={list} class="scroll">
        {rows.map(({ id, address, name, depth }) => (
          <div key={address} class="branch" style={{ paddingLeft: `${depth * 12}px` }}>
            {terms.length === 0 && (
              <button
                class="twisty"
                disabled={!children.has(address)}
                aria-label={`Children of ${address}`}
                aria-expanded={isOpen(address)}
                onClick={() => toggle(address)}
              >
                {isOpen(address) ? '▾' : '▸'}
              </button>
            )}
            {id < 0 && depth > 0 && (
              <button
                class="row muted"
                title="Reflectors, API clients and event recorders"
                onClick={() => toggle(address)}
              >
                {name}
              </button>
            )}
            {id < 0 && depth === 0 && (
              <b>
                {name} {!children.has(name) && <span class="bad">powered off</span>}
              </b>
            )}
            {id >= 0 && <ActorButton {...props} id={id} address={address} name={name} />}
          </div>
        ))}
        {rows.length === 0 && <p class="empty">No running actor matches.</p>}
        {more}
      </div>
    </aside>
  )
}
