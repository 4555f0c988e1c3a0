/** The rows that rerun tests in watch mode. They give the CPU time of the reruns alone, in all of Vitest's processes. */
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { createProject, createShopTestFiles } from './scenario-tests.ts'
import { measureCpu, type Sample } from './usage.ts'

/** `'forks'` is Vitest's default, which starts a process for each run. Without it, the pool is that of `orrery init`. */
type Pool = 'forks' | undefined

const USAGE_FILE = 'usage.log'
const RECORD_USAGE = `
import { appendFileSync } from 'node:fs'
import { afterAll } from 'vitest'
afterAll(() => appendFileSync('${USAGE_FILE}', JSON.stringify([process.pid, process.resourceUsage()]) + '\\n'))
`

/** Each rerun follows an edit of both test files. */
export async function measureStarterReruns(pool?: Pool): Promise<Sample> {
  using project = createProject()
  const edit = (): string[] => {
    const files = ['web.test.ts', 'upgrade.test.ts']
    for (const file of files) appendFileSync(file, '// An edit\n')
    return files
  }
  return await measureReruns(project.folder, pool, '.test.', [edit, edit, edit])
}

export async function measureSuiteRerun(pool?: Pool): Promise<Sample> {
  using project = createProject()
  cpSync('docs/examples/shop', resolve(project.folder, 'shop'), { recursive: true })
  for (const [i, text] of createShopTestFiles('shop').entries())
    writeFileSync(resolve(project.folder, `measured-${i}.test.js`), text)
  const edit = (): string[] => {
    const file = 'shop/30-api.yaml'
    writeFileSync(file, readFileSync(file, 'utf8').replace(/shop\/api:[\d.]+/, '$&-edited'))
    return [file]
  }
  return await measureReruns(project.folder, pool, 'measured-', [edit])
}

/** @param edits Each changes files, and returns their paths. */
async function measureReruns(folder: string, pool: Pool, filter: string, edits: (() => string[])[]): Promise<Sample> {
  const { createVitest } = await import('vitest/node')
  const checkout = process.cwd()
  process.chdir(folder)
  appendFileSync('orrery.setup.ts', RECORD_USAGE)
  const env = { CI: '', NODE_COMPILE_CACHE: resolve('compile-cache') }
  const vitest = await createVitest({ watch: true, maxWorkers: 1, reporters: [{}], env, ...(pool && { pool }) })
  try {
    await vitest.standalone()
    vitest.watcher.unregisterWatcher()
    const specifications = await vitest.globTestSpecifications([filter])
    const run = async (): Promise<void> => {
      const { testModules } = await vitest.runTestSpecifications(specifications)
      if (testModules.length === 0 || !testModules.every((module) => module.ok())) throw new Error('The tests failed.')
    }
    await run()
    const [firstRunMs] = readWorkerUsage()
    const ownMs = await measureCpu(async () => {
      for (const edit of edits) {
        for (const file of edit()) vitest.invalidateFile(resolve(file))
        await run()
      }
    })
    const [workersMs, peakMb] = readWorkerUsage()
    return [ownMs + workersMs - firstRunMs, peakMb]
  } finally {
    await vitest.close()
    process.chdir(checkout)
  }
}

/** Adds up the latest entry of each process. */
function readWorkerUsage(): Sample {
  const lines = readFileSync(USAGE_FILE, 'utf8').trim().split('\n')
  const usages = [...new Map<number, NodeJS.ResourceUsage>(lines.map((line) => JSON.parse(line))).values()]
  const cpuMs = usages.reduce((sum, usage) => sum + (usage.userCPUTime + usage.systemCPUTime) / 1_000, 0)
  return [cpuMs, Math.max(...usages.map(({ maxRSS }) => maxRSS / 1_024))]
}
