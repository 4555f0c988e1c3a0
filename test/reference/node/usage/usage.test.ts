/** Compares OOM scores with those of a real kubelet, and declared usage with that of Debian's stress and stress-ng. */
import { expect, test } from 'vitest'
import { listUncountedUsage, parseStressCommand } from '#machines/container/stress'
import { getContainerOomScoreAdjust } from '#machines/node/kubelet/pod/oom-score'
import type { core, Pod } from '#protocol/objects'
import scores from './oom-scores.json' with { type: 'json' }
import stress from './stress.json' with { type: 'json' }

test.each(scores.pods)('the OOM scores of the pod $name', ({ name, ...spec }) => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec } as unknown as Pod
  for (const { score, ...container } of [...spec.containers, ...(spec.initContainers ?? [])]) {
    const adjustment = getContainerOomScoreAdjust(pod, container as core.Container, scores.nodeMemory)
    // The recorded runtime could not set a negative score.
    expect.soft(Math.max(0, adjustment), container.name).toBe(score)
  }
})

test.each(stress.runs)('$command', ({ command, exitCode, busyWorkers = 0, memoryMib = 0, timeoutSeconds }) => {
  const usage = parseStressCommand('tools', command)
  const isRefused = exitCode !== undefined || command.includes('--cpu 1 --cpu 2')
  expect(listUncountedUsage('tools', command).length > 0).toBe(isRefused)
  if (isRefused) expect(usage).toEqual({})
  else
    expect({ cpuMillis: 0, memoryBytes: 0, ...usage }).toEqual({
      cpuMillis: busyWorkers * 1_000,
      memoryBytes: memoryMib * 2 ** 20,
      exits: timeoutSeconds ? { afterMs: timeoutSeconds * 1_000, code: 0 } : 'never',
    })
})
