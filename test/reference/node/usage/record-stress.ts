/** Records `stress.json` from the installed stress and stress-ng, by reading their workers in Linux's /proc. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'

if (process.platform !== 'linux') throw new Error('This recorder reads /proc. Run it on Linux.')

const COMMANDS = [
  'stress --cpu 2',
  'stress -c3 -t 2m',
  'stress --cpu=1 --timeout=1h',
  'stress --cpu 1 --cpu 2 -t 10 -t 1d',
  'stress --vm 1 --vm-hang 0 -t 1y',
  'stress -c 1 -m 2 --vm-bytes 64M --vm-keep -t 1M',
  'stress --vm 2 --vm-bytes 65536k --vm-hang 60 -t 30s',
  'stress --vm 1 --vm-bytes 67108864B',
  'stress --vm 1 --vm-bytes 64M --vm-keep --vm-hang 60',
  'stress --cpu 1 --cpu-load 50',
  'stress --cpu 1 --metrics-brief',
  'stress --cpu 1 -t 0',
  'stress --cpu 0',
  'stress-ng --cpu 2',
  'stress-ng --cpu 1 --cpu 2 -t 0',
  'stress-ng --vm 2 --vm-bytes 128M --vm-keep -t 2m',
]
/** Rounding down to this size leaves out a worker's own code and stack. */
const UNIT_KIB = 32 * 1_024

function listWorkers(pid: string): string[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g)
  return children?.flatMap(listWorkers) ?? [readFileSync(`/proc/${pid}/status`, 'utf8')]
}

async function record(command: string) {
  const child = spawn('sh', ['-c', `exec stdbuf -oL ${command} -v 2>&1`], { detached: true })
  let log = ''
  child.stdout.on('data', (text) => {
    log += text
  })
  await setTimeout(3_000)
  if (child.exitCode !== null) return { command, exitCode: child.exitCode }
  const workers = listWorkers(String(child.pid))
  process.kill(-Number(child.pid), 'SIGKILL')
  await once(child, 'close')
  const peaksKib = workers.map((status) => Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]))
  return {
    command,
    busyWorkers: workers.filter((status) => /State:\s+R/.test(status)).length,
    memoryMib: peaksKib.reduce((sum, peak) => sum + peak - (peak % UNIT_KIB), 0) / 1_024,
    timeoutSeconds: Number(/(?:timeout to|to a) (\d+)/.exec(log)?.[1] ?? 0),
  }
}

const versions = ['stress', 'stress-ng'].map(
  (name) => `${name} ${/\d[\d.]+/.exec(String(execFileSync(name, ['--version'])))}`,
)
const runs = []
for (const command of COMMANDS) runs.push(await record(command))
writeFileSync(new URL('stress.json', import.meta.url), JSON.stringify({ versions, runs }))
