/** Finds and draws the built-in components and machines. */

import { join } from 'node:path'
import type { AnyStateMachine } from 'xstate'
import { type ApiProfile, findResourceByAlias } from '#api/schema/schema'
import { builtInMachines as machines } from '#machines/catalogue'
import { findComponent, findControllerWorker } from '#machines/components'
import { drawStatechart } from '#runtime/cluster/statecharts/draw-statechart'
import {
  createGenericMachine,
  GENERIC_MACHINES,
  listInstances,
  WORK_QUEUE,
} from '#runtime/cluster/statecharts/generic-machines'
import { findLifecycleMachine } from '#runtime/inspection/lifecycle/machines'
import { InvalidInputError } from '../../common/errors.ts'
import { toConfiguredOptions } from '../../input/cluster-options.ts'
import { getConfiguredProfile } from '../../input/config.ts'
import { filterDocument } from '../../output/filter.ts'
import { assertSafeOutputs } from '../../output/overwrite.ts'
import { renderComponentHtml, renderStatechartReference } from '../../output/statechart-pages.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { loadMachine } from '../../testing/test-files/machine.ts'
import { type DrawFlags, EXTENSIONS_BY_FORMAT, type Format, type TextFormat, toPage, toTextFormat } from './flags.ts'
import { type PictureFiles, renderFiles } from './output.ts'
import { drawMachineWithFlags } from './pages.ts'

const KINDS_WITH_PHASES = ['Pod', 'PersistentVolume', 'PersistentVolumeClaim', 'Namespace']

export function drawComponent(name: string, format: TextFormat, flags: DrawFlags) {
  if (format === 'html' && !flags.slide) return renderComponentHtml(name, flags.theme)
  return drawStatechart(name, toPage(flags, format))
}

export async function drawAllMachines(format: Format, flags: DrawFlags): Promise<PictureFiles> {
  const { out } = flags
  if (out === undefined) throw new InvalidInputError('--all needs --out FOLDER')
  const queues = listInstances(WORK_QUEUE).map(({ machine }) => machine)
  const distinct = [...machines.filter((machine) => !queues.includes(machine)), createGenericMachine(WORK_QUEUE)]
  for (const { id } of distinct) assertSafeOutputs({ out: join(out, id + EXTENSIONS_BY_FORMAT[format]) })
  const files: PictureFiles = new Map()
  if (flags.pages)
    for (const [name, content] of await renderStatechartReference())
      files.set(join(out, name), filterDocument(content, name.endsWith('.svg') ? 'xml' : 'text'))
  else
    for (const machine of distinct) {
      const drawing = await drawMachineWithFlags(machine, toTextFormat(format), flags)
      const path = join(out, machine.id + EXTENSIONS_BY_FORMAT[format])
      for (const [file, content] of await renderFiles(drawing, format, path)) files.set(file, content)
    }
  return files
}

export async function findBuiltInMachine(name: string, flags: DrawFlags): Promise<AnyStateMachine> {
  const generic = GENERIC_MACHINES.find(({ id }) => id === name)
  // An overlay needs an instance, because no actor runs under the generic name.
  if (generic !== undefined && flags.overlay === undefined) return createGenericMachine(generic)
  const profile = getConfiguredProfile(toConfiguredOptions(flags))
  const machine = await loadMachine(name, {
    preference: flags.statechart ? 'named' : 'worker',
    profile,
  })
  suggestMainMachine(name, machine)
  suggestWorker(machine)
  suggestLifecycle(name, machine, profile, flags)
  return machine
}

/** A component's name stands for the machine of its process, which is rarely the one that the user wants to see. */
function suggestMainMachine(name: string, machine: AnyStateMachine): void {
  const component = findComponent(name)
  const main = component?.main?.machine
  if (component !== undefined && main === undefined)
    printErrorLine(
      `The machine ${machine.id} only describes how the process starts and runs. To see the work that it does, draw one of the controllers that "orrery draw --list" shows.`,
    )
  if (main !== undefined && main !== machine.id)
    printErrorLine(
      `The machine ${machine.id} only describes how the process starts and runs. To see its main work, draw ${main}.`,
    )
}

/** Most controllers are a work queue, whose statechart does not show what they do with an object. */
function suggestWorker(machine: AnyStateMachine): void {
  const worker = findControllerWorker(machine.id)
  if (worker !== undefined && worker !== machine.id)
    printErrorLine(`To see what ${machine.id} does with one object, draw ${worker}.`)
}

/** A user who names a Kubernetes kind may want the states of its objects, and not those of its controller. */
function suggestLifecycle(name: string, machine: AnyStateMachine, profile: ApiProfile, flags: DrawFlags): void {
  const namedKind = findResourceByAlias(profile, name.replaceAll('-', ''))?.kind
  const lifecycle = namedKind === undefined ? undefined : findLifecycleMachine(namedKind)
  if (lifecycle !== undefined && lifecycle !== machine)
    printErrorLine(`For the states of a ${namedKind} itself, draw ${lifecycle.id}.`)
  const describesKind = (kind: string): boolean => namedKind === kind || machine === findLifecycleMachine(kind)
  const resource = profile.resources.find(({ kind }) => KINDS_WITH_PHASES.includes(kind) && describesKind(kind))
  if (resource !== undefined && (flags.slide || name !== machine.id))
    printErrorLine(
      `For the phases that your ${resource.plural} go through: orrery draw SCENARIO_OR_MANIFESTS --lifecycle ${resource.plural} --state status.phase`,
    )
}
