/** Drives one instance of a program without a cluster. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type LoadProgramOptions, loadProgram } from '#cli/programs/load-program'
import { emptyFileSystem } from '#machines/container/files'
import { openProgramFiles } from '#machines/container/node-process/files'
import type { Program, ProgramEffect, ProgramFiles, ProgramInput, ProgramInstance } from '#protocol/program'
import { requireProgram } from '#protocol/program-registry'
import { createProgramFolder } from './program-folders.ts'

const START_TIME_MS = Date.UTC(2025, 0, 1)

/** Loads a program from text, or from files by name, of which the first is the entry. It cannot import packages. */
export async function loadSource(source: string | Record<string, string>, options?: LoadProgramOptions) {
  const files = Object.entries(typeof source === 'string' ? { 'main.mjs': source } : source)
  const folder = createProgramFolder()
  for (const [name, text] of [['package.json', '{}'] as const, ...files]) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return loadProgram(join(folder, files[0]?.[0] ?? ''), options)
}

let drivenCount = 0

/** Nothing rebuilds the instance, so only the eight that were used last are sure to be alive. */
export class DrivenProgram {
  /** Every effect so far. */
  readonly effects: ProgramEffect[] = []
  readonly files: ProgramFiles = openProgramFiles(emptyFileSystem).files
  nowMs = 0
  private readonly clusterId = -++drivenCount
  private readonly instance: ProgramInstance

  constructor(program: Program) {
    this.instance = requireProgram(program).createInstance()
  }

  start(input: Partial<ProgramInput & { type: 'start' }> = {}): this {
    const defaults = {
      args: [],
      env: {},
      cwd: '/',
      pid: 7,
      uid: 0,
      hostname: 'pod',
      ip: '10.0.0.1',
      stdin: '',
      seed: 1,
    }
    this.send({ type: 'start', ...defaults, ...input })
    return this
  }

  /** Returns the effects of this input alone. */
  send(input: ProgramInput): readonly ProgramEffect[] {
    const system = {
      clusterId: this.clusterId,
      monotonicMs: this.nowMs,
      wallClockMs: START_TIME_MS + this.nowMs,
      files: this.files,
    }
    const effects = this.instance.handle(input, system)
    this.effects.push(...effects)
    return effects
  }

  /** Fires the timers that are due within `durationMs`, until the program exits. */
  run(durationMs = 60_000): this {
    const endMs = this.nowMs + durationMs
    while (this.exit === undefined) {
      const atMs = this.listEffects('wake').at(-1)?.atMs
      if (atMs === undefined || atMs <= this.nowMs || atMs > endMs) break
      this.nowMs = atMs
      this.send({ type: 'timer' })
    }
    this.nowMs = endMs
    return this
  }

  listEffects<Type extends ProgramEffect['type']>(type: Type): (ProgramEffect & { type: Type })[] {
    return this.effects.filter((effect): effect is ProgramEffect & { type: Type } => effect.type === type)
  }

  /** The lines of standard output and standard error. */
  get log(): string[] {
    const texts = this.listEffects('output').map(({ text }) => text)
    return texts.join('').split('\n').slice(0, -1)
  }

  get exit(): (ProgramEffect & { type: 'exit' }) | undefined {
    return this.listEffects('exit')[0]
  }
}
