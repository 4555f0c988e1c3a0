/** Vitest in watch mode, whose reruns a test starts itself. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { BaseSequencer, type CliOptions, createVitest, type TestModule, type TestSpecification } from 'vitest/node'

/** Append this to the setup file. */
export const RECORD_PID = `
import { writeFileSync } from 'node:fs'
writeFileSync(import.meta.dirname + '/pid.txt', String(process.pid))`

/** Vitest would put the files first that have failed or been slow, which differs between two instances. */
class GivenOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files
  }
}

function describeModule(module: TestModule) {
  const tests = [...module.children.allTests()].map((test) => {
    const { state, errors = [] } = test.result()
    const describedErrors = errors.map(({ message, stacks = [] }) => [message, stacks[0]?.file, stacks[0]?.line])
    return { name: test.fullName, state, errors: describedErrors }
  })
  return { file: module.moduleId, passes: module.ok(), errors: module.errors().map(({ message }) => message), tests }
}

export async function startWatcher(root: string, options: CliOptions = {}) {
  let printed = ''
  const logs: string[] = []
  const stream = new Writable({
    write(chunk, _, done) {
      printed += chunk
      done()
    },
  })
  const reporters = [{ onUserConsoleLog: ({ content }: { content: string }) => void logs.push(content) }]
  const env = { CI: '', ORRERY_RESULTS_DIR: join(root, 'orrery-results') }
  const settings = { root, watch: true, maxWorkers: 1, sequence: { sequencer: GivenOrder }, reporters, env, ...options }
  const vitest = await createVitest(settings, {}, { stdout: stream, stderr: stream })
  await vitest.standalone()
  vitest.watcher.unregisterWatcher()
  const pids = new Set<number>()

  async function run(files: readonly string[]) {
    printed = ''
    const specifications = files.map((file) => vitest.getRootProject().createSpecification(file))
    const { testModules, unhandledErrors } = await vitest.runTestSpecifications(specifications)
    // The pipes of the process are read apart from its messages.
    await setImmediate()
    const pid = Number(readFileSync(join(root, 'pid.txt'), 'utf8'))
    pids.add(pid)
    const modules = files.flatMap((file) => testModules.filter(({ moduleId }) => moduleId === file)).map(describeModule)
    // Progress depends on real time.
    const lines = printed.split('\n').filter((line) => line !== '' && !line.includes('Still running'))
    return { pid, outcome: { modules, unhandledErrors, logs: logs.join('').split('\n'), lines } }
  }

  return {
    vitest,
    pids,
    run: (files: readonly string[]) => run(files).finally(() => logs.splice(0)),
  }
}
