import { expect, test } from 'vitest'
import { listUncountedUsage, parseStressCommand } from '#machines/container/stress'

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
  ['tools', 'sh -e -c  /usr/bin/stress  --cpu  1', { cpuMillis: 1_000, exits: 'never' }],
  ['stress', '-m 1 --vm-bytes 1G -t 2h', { cpuMillis: 1_000, memoryBytes: 2 ** 30, ...after(7_200_000) }],
  ['tools', 'stress -m 1 --vm-bytes 1.5G', { cpuMillis: 1_000, exits: 'never' }],
  ['tools', 'sh -c sleep 9; stress --cpu 1', {}],
  ['tools', 'stress --cpu 1 -v --cpu 2', {}],
  ['no-stress', '--cpu 1', {}],
  ['stress-test', '--cpu 1', {}],
  ['tools', 'stress --version', {}],
  ['tools', '--cpu 1', {}],
  ['tools', 'sh -c stress --cpu 1 -t 5; sleep 99', {}],
])('in %s, `%s` declares %j', (image, command, expected) => {
  expect(parseStressCommand(image, command)).toEqual(expected)
})

const CPU = ['cpuMillis']
const MEMORY = ['memoryBytes']
const BOTH = [...CPU, ...MEMORY]

test.each([
  ['tools', 'stress-ng --cpu=16 -l50 -t30 --metrics-brief', []],
  ['tools', 'sh -c exec /bin/stress --vm "1"  --vm-bytes 10G -t 5m -v;', []],
  ['tools', 'stress --vm 1 --vm-bytes 4096', []],
  ['tools/stress', '--cpu 1', []],
  ['tools/stress', 'sleep 5', []],
  ['tools', '', []],
  ['tools', 'server --stress -v', []],
  ['tools', '/server --stress --cpu 1', []],
  ['tools', 'stress-test --cpu 1', []],
  ['tools', 'sh -c sudo apt-get install stress -y', []],
  ['tools', 'sh -c apk add stress-ng --no-cache; stress-ng --version; stress-ng', []],
  ['tools', 'sh -c echo "stress --cpu 1"; kubectl logs stress -f', []],
  ['tools', 'sh -c stress \\\n --cpu 1', []],
  ['tools', 'sh -c stress --cpu 1 -t 5 && sleep 1', CPU],
  ['tools', 'stress-ng --cpu 1 -t 1.5m', BOTH],
  ['tools', 'stress-ng --cpu 1 --job run-v', BOTH],
  ['tools', 'stress-ng --cpu 1 --job run-c1', BOTH],
  ['tools/stress', '', BOTH],
  ['tools/stress', '-cpus 2', CPU],
  ['tools', 'stress-ng --cpu 0 --vm 1', CPU],
  ['tools', 'stress-ng --cpu 50%', CPU],
  ['tools', 'stress-ng --vm 1 --vm-bytes 80%', MEMORY],
  ['tools', 'stress-ng --cpu 1 --cache 4', BOTH],
  ['tools', 'sh -c stress $OPTIONS', BOTH],
  ['tools', 'sh -c apt-get install stress -y && stress --cpu 1 && sleep 1', CPU],
  ['tools', 'sh -c while true; do a=1 timeout 5s nice -n 1 stress -m 1; done', BOTH],
])('in %s, `%s` leaves %j uncounted', (image, command, expected) => {
  expect(listUncountedUsage(image, command)).toEqual(expected)
})
