/** A machine of XState 4 or 6 gets one refusal from every call. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, createMachine } from 'xstate'
import { drawCommand } from '#cli/commands/draw'
import { pathsCommand } from '#cli/commands/paths'
import { testCommand } from '#cli/commands/test'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { createCluster, scenario, UsageError } from '#runtime/public-api/index'
import { createSimulation } from '#runtime/public-api/runtime'
import { createCoverageRecorder, createMachineModel, runModel, runScenario } from '#runtime/public-api/testing'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { DrivenProgram, loadSource } from '#test/support/program-instance'

/** Some of the members that the real objects have in 4.38.3, 6.0.0-alpha.3 and 6.0.0-alpha.52. */
const MEMBERS = {
  '4 machine': 'id config __xstatenode states initialState transition',
  '6 machine': 'id config root sources internalEventDescriptors transition initialTransition getInitialSnapshot',
  '6 early machine': 'id config root implementations internalEventDescriptors transition getInitialSnapshot',
  '6 async logic': 'id config start transition initialTransition getInitialSnapshot',
}
const SHAPES = Object.entries(MEMBERS).map(([name, members]) => ({
  name,
  version: Number.parseInt(name, 10),
  machine: Object.fromEntries(members.split(' ').map((member) => [member, member === 'id' ? 'door' : {}])),
}))

const formatRefusal = (version: number): string => `is from XState ${version}, but kube-orrery supports only XState 5`
const directory = createTempDirectory()
const base = createCluster({ apiOnly: true })

async function runBody(body: Parameters<typeof scenario>[2]): Promise<void> {
  await runScenario(scenario('refusal', { apiOnly: true }, body))
}

const CALLS: Record<string, (machine: AnyStateMachine) => unknown> = {
  drawStatechart: (machine) => drawStatechart(machine),
  createMachineModel: (machine) => createMachineModel(machine),
  'model.replay': (machine) =>
    createMachineModel<AnyStateMachine>(createMachine({})).replay(undefined as never, machine),
  runModel: (machine) => runModel({ machine, setup: () => ({}), events: {}, states: {} }),
  createCoverageRecorder: (machine) => createCoverageRecorder(machine),
  'simulation.spawn': (machine) => createSimulation().spawn(machine),
  'simulation.actors': (machine) => createSimulation().actors(machine),
  'cluster.spawn': (machine) => base.fork().spawn(machine),
  'cluster.actors': (machine) => base.actors({ machine }),
  invoke: (machine) => createSimulation().spawn(createMachine({ invoke: { src: machine } })),
  'spawn in a machine': (machine) =>
    createSimulation().spawn(createMachine({ context: ({ spawn }) => ({ child: spawn(machine) }) })),
  'the option controllers': (machine) => createCluster({ controllers: [machine as never] }),
  'the option permitPlugins': (machine) => createCluster({ permitPlugins: [machine] }),
  conformsTo: (machine) => runBody(({ conformsTo }) => conformsTo('pods', machine)),
  linearizable: (machine) => runBody(({ linearizable }) => linearizable({} as never, machine, {})),
}

test.for(Object.entries(CALLS))('%s names the version', async ([, call]) => {
  for (const { machine, version } of SHAPES) {
    const result = Promise.try(call, machine as unknown as AnyStateMachine)
    await expect(result).rejects.toThrow(formatRefusal(version))
    await expect(result).rejects.toBeInstanceOf(UsageError)
  }
})

describe.for(SHAPES.slice(0, 2))('XState $version', ({ machine, version }) => {
  const commands = [drawCommand, pathsCommand, testCommand]

  async function expectRefusals(folder: string, machineSource: string): Promise<void> {
    const file = join(folder, 'door.ts')
    writeFileSync(file, `${machineSource}\nexport default { machine, setup() {}, events: {}, states: {} }`)
    for (const createCommand of commands) {
      const { code, err } = await runCliCommand(createCommand(), file)
      expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining(formatRefusal(version)) })
    }
  }

  test('is refused in the exports of a file', async () => {
    await expectRefusals(mkdtempSync(join(directory, 'exported-')), `const machine = ${JSON.stringify(machine)}`)
  })

  test('is refused if a file would import it, and not replaced by version 5', async () => {
    const folder = mkdtempSync(join(directory, 'installed-'))
    mkdirSync(join(folder, 'node_modules/xstate'), { recursive: true })
    writeFileSync(join(folder, 'node_modules/xstate/package.json'), `{ "version": "${version}.0.0" }`)
    await expectRefusals(folder, "import { createMachine } from 'xstate'\nconst machine = createMachine({})")
  })

  test('runs unobserved in a program, with one warning', async () => {
    const [file, Actor, field] =
      version === 4 ? ['lib/index.js', 'Interpreter', 'machine'] : ['dist/xstate.cjs.js', 'Actor', 'logic']
    const program = await loadSource({
      'main.cjs': `const { ${Actor} } = require('xstate/${file}')
        for (const name of 'ab') console.log(new ${Actor}().start(name))`,
      [`node_modules/xstate/${file}`]: `exports.${Actor} = class {
        ${field} = ${JSON.stringify(machine)}
        start(name) { return name }
      }`,
    })
    const { log, effects } = new DrivenProgram(program).start()
    expect(log).toEqual(['a', 'b'])
    const warnings = effects.filter(({ type }) => type === 'warning')
    expect(warnings).toMatchObject([{ text: expect.stringContaining(formatRefusal(version)) }])
  })
})
