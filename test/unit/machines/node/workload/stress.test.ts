import { expect, test } from 'vitest'
import { hasUncountedStress, parseStressCommand } from '#node/workload/stress'

const after = (afterMs: number) => ({ exits: { afterMs, code: 0 } })

test.each([
  ['tools', 'stress --cpu 2', { cpuMillis: 2_000, exits: 'never' }],
  ['tools', '/bin/sh -c exec stress -c 1 -t 2m', { cpuMillis: 1_000, ...after(120_000) }],
  ['progrium/stress:1', '--cpu 1 --vm 2 --vm-bytes 1K', { cpuMillis: 3_000, memoryBytes: 2_048, exits: 'never' }],
  ['tools', 'stress -m 1 --vm-hang 1 -t 1M', { memoryBytes: 2 ** 28, ...after(60_000) }],
  ['tools', 'bash -ec stress \\\n  --cpu "4" -t 5;\n', { cpuMillis: 4_000, ...after(5_000) }],
  ['tools', 'sh -c stress --vm 1 --vm-bytes $SIZE -t $TIME', { cpuMillis: 1_000 }],
  ['tools', 'stress-ng -m2 --vm-bytes=1k -t 0', { cpuMillis: 2_000, memoryBytes: 1_024, exits: 'never' }],
  ['tools/stress-ng', '--cpu-load 25 --cpu 2', { cpuMillis: 500, ...after(86_400_000) }],
  ['tools', 'stress-ng --vm 1 --vm-bytes 80% -t 5', { cpuMillis: 1_000, ...after(5_000) }],
  ['tools', 'stress-ng --cpu 1 --cpu-ops 9', {}],
  ['tools', 'stress --dry-run --cpu 1', {}],
  ['tools', 'stress --version', {}],
  ['tools', '--cpu 1', {}],
  ['tools', 'sh -c stress --cpu 1 -t 5; sleep 99', {}],
])('in %s, `%s` declares %j', (image, command, expected) => {
  expect(parseStressCommand(image, command)).toEqual(expected)
})

test.each([
  ['tools', 'stress --cpu=8', false],
  ['tools', 'stress -c8', false],
  ['tools', 'sh -c exec /bin/stress --vm "1" --vm-bytes 1G -t 5m -v;', false],
  ['tools/stress', '--cpu 1', false],
  ['tools/stress', 'sleep 5', false],
  ['tools', 'server --stress -v', false],
  ['tools/stress', '-cpus 2', true],
  ['tools', 'stress-ng --cpu 0 --vm 1', true],
  ['tools', 'stress-ng --cpu 50%', true],
  ['tools', 'stress-ng --vm 1 --vm-bytes 80%', true],
  ['tools', 'stress-ng --cpu 1 --matrix 4', true],
  ['tools', 'sh -c sleep 1; stress --cpu 1', true],
])('in %s, `%s` has usage that is not counted: %s', (image, command, expected) => {
  expect(hasUncountedStress(image, command)).toBe(expected)
})
