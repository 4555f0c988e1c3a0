/** Draws the same machine with this package, with Graphviz and with state-machine-cat. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createTangledMachineConfig } from '../../support/tangled-machine.ts'
import { measureCpu, runNode, runOrrery, runProgram, type Sample } from '../usage.ts'

export const STATE_MACHINE_CAT = '.ci/bench/node_modules/state-machine-cat/dist/cli/main.mjs'

/** A form with one state for each page. Every other page can go back, and every fourth can skip two pages. */
function createForm(size: number) {
  const toName = (i: number): string => `page${i % size}`
  const states: Record<string, { on: Record<string, string> }> = {}
  for (let i = 0; i < size; i++) {
    const on: Record<string, string> = { next: toName(i + 1) }
    if (i % 2 === 1) on['back'] = toName(i - 1)
    if (i % 4 === 0) on['skip'] = toName(i + 3)
    states[toName(i)] = { on }
  }
  return { id: 'form', initial: toName(0), states }
}

const listArrows = (size: number) =>
  Object.entries(createForm(size).states).flatMap(([from, { on }]) =>
    Object.entries(on).map(([event, to]) => ({ from, event, to })),
  )

function toDot(size: number): string {
  const arrows = listArrows(size).map(({ from, event, to }) => `${from} -> ${to} [label=${event}]`)
  return `digraph { node [shape=box, style=rounded]\n${arrows.join('\n')}\n}`
}

function assertShowsForm(svg: string, size: number): void {
  for (const state of Object.keys(createForm(size).states))
    assert.ok(svg.includes(`>${state}<`), `the picture lacks the state ${state}`)
}

export async function measureStatechart(size: number, { slide }: { readonly slide: boolean }): Promise<number> {
  const { drawStatechart } = await import('kube-orrery/diagrams')
  const { createMachine } = await import('xstate')
  const machine = createMachine(createForm(size))
  return measureCpu(async () => {
    const pictures = slide ? await drawStatechart(machine, { slide }) : [await drawStatechart(machine)]
    assertShowsForm(pictures.join(''), size)
  })
}

/** Most of the time goes to the search for a style that fits a page. */
export async function measureTangledStatechart(): Promise<number> {
  const { drawStatechart } = await import('kube-orrery/diagrams')
  const { createMachine } = await import('xstate')
  const machine = createMachine(createTangledMachineConfig())
  return measureCpu(async () => assert.ok((await drawStatechart(machine)).includes('>draining<')))
}

export async function measureViz(size: number): Promise<number> {
  const { instance } = await import('@viz-js/viz')
  return measureCpu(async () => assertShowsForm((await instance()).renderString(toDot(size), { format: 'svg' }), size))
}

/** Times the whole process. Its memory is not measured. */
export function measureDot(size: number): Sample {
  const { cpuMs, stdout } = runProgram(['dot', '-Tsvg'], toDot(size))
  assertShowsForm(stdout, size)
  return [cpuMs, 0]
}

/** Times the whole process. The file is inside the package, where it finds XState. */
export function measureDrawCommand(size: number): Sample {
  const folder = mkdtempSync('draw-')
  const file = join(folder, 'form.ts')
  try {
    const config = JSON.stringify(createForm(size))
    writeFileSync(file, `import { createMachine } from 'xstate'\nexport default createMachine(${config})\n`)
    const { cpuMs, peakMb, stdout } = runOrrery(['draw', file, '--format', 'svg'])
    assertShowsForm(stdout, size)
    return [cpuMs, peakMb]
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Times the whole process. */
export function measureStateMachineCat(size: number): Sample {
  const arrows = listArrows(size).map(({ from, event, to }) => `${from} => ${to}: ${event};`)
  const source = ['initial => page0;', ...arrows].join('\n')
  const { cpuMs, peakMb, stdout } = runNode([STATE_MACHINE_CAT, '--output-to', '-', '-'], { input: source })
  assertShowsForm(stdout, size)
  return [cpuMs, peakMb]
}
