/** Times whole processes that use one small machine and no cluster, so that loading is most of their work. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runNode, runOrrery, type Sample } from '../usage.ts'

const VITEST = fileURLToPath(new URL('vitest.mjs', import.meta.resolve('vitest/package.json')))
/** Vitest would compile the package, because it is not in `node_modules` here. */
const VITEST_CONFIG = 'export default { test: { server: { deps: { external: [/dist/] } } } }'

const MACHINE = `import { createMachine } from 'xstate'
const states = { shut: { on: { open: 'ajar' } }, ajar: { on: { close: 'shut' } } }
export const machine = createMachine({ id: 'door', initial: 'shut', states })`

const MODEL_TEST = `import { testModel } from 'kube-orrery/vitest'
${MACHINE}
testModel({
  machine,
  setup: () => ({ isOpen: false }),
  events: { open: (door) => void (door.isOpen = true), close: (door) => void (door.isOpen = false) },
  states: { shut: (door) => !door.isOpen, ajar: (door) => door.isOpen },
})`

/** It takes about as many steps as the model's walks. */
const PROPERTY_TEST = `import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { test } from 'vitest'
const move = (isOpen) => fc.constant({
  check: () => true,
  run(model, door) {
    model.isOpen = isOpen
    door.isOpen = isOpen
    assert.equal(door.isOpen, model.isOpen)
  },
})
const setup = () => ({ model: { isOpen: false }, real: { isOpen: false } })
const walks = fc.commands([move(true), move(false)], { maxCommands: 100, size: 'max' })
test('door', () => fc.assert(fc.property(walks, (walk) => fc.modelRun(setup, walk))))`

/** The folder is inside the package, where its files find their imports. */
function measureInFolder(files: Record<string, string>, measure: (folder: string) => Sample): Sample {
  const folder = mkdtempSync('startup-')
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
    return measure(folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** The memory is that of Vitest's main process. */
const measureVitest = (test: string): Sample =>
  measureInFolder({ 'vitest.config.js': VITEST_CONFIG, 'door.test.js': test }, (folder) => {
    const { cpuMs, peakMb, stdout } = runNode([VITEST, 'run', '--root', folder])
    assert.match(stdout, /1 passed/)
    return [cpuMs, peakMb]
  })

export const measureModelProcess = (): Sample => measureVitest(MODEL_TEST)

export const measurePropertyProcess = (): Sample => measureVitest(PROPERTY_TEST)

export const measurePathsCommand = (): Sample =>
  measureInFolder({ 'door.ts': MACHINE }, (folder) => {
    const { cpuMs, peakMb, stdout } = runOrrery(['paths', join(folder, 'door.ts')])
    assert.match(stdout, /2\/2 states/)
    return [cpuMs, peakMb]
  })
