/**
 * Compares the simulated etcd with a real one on random operations, and replays the recorded sequences through the real
 * one's JSON gateway.
 */
import { join } from 'node:path'
import { findFirstEtcdDifference } from '../e2e/differential/etcd.ts'
import { generateEtcdRequests } from '../e2e/differential/operations.ts'
import { crashesRealEtcd, type RecordedEtcdSequence, replayAgainstRealEtcd } from '../e2e/differential/recorded.ts'
import { getRecordingsDir, readJsonLines } from '../reference/recording-files.ts'
import { getInstalledEtcdVersion, startEtcd } from '../support/real-etcd.ts'
import { sampleEvenly } from '../support/sample-evenly.ts'

const SEQUENCE_LENGTH = 40

export interface EtcdComparisonSize {
  readonly firstSeed: number
  /** The number of random sequences. */
  readonly randomCount: number
  /** The number of recorded sequences, or undefined for all. */
  readonly recordedCount: number | undefined
}

export interface EtcdComparisonResult {
  readonly passed: number
  readonly failures: readonly string[]
}

export async function compareWithRealEtcd(
  { firstSeed, randomCount, recordedCount }: EtcdComparisonSize,
  log: (text: string) => void,
): Promise<EtcdComparisonResult> {
  if (getInstalledEtcdVersion() === undefined) {
    log('etcd is not installed: skipping the differential tests')
    return { passed: 0, failures: [] }
  }
  const { store, stop } = await startEtcd()
  const failures: string[] = []
  const recorded = ['kv-1', 'kv-2'].flatMap(
    (name) => readJsonLines<RecordedEtcdSequence>(join(getRecordingsDir(), 'etcd', `${name}.jsonl`)) ?? [],
  )
  const safeSequences = sampleEvenly(
    recorded.filter((sequence) => !crashesRealEtcd(sequence)),
    recordedCount,
  )
  try {
    for (let count = 1; count <= randomCount; count++) {
      const seed = firstSeed + count - 1
      const mismatch = await findFirstEtcdDifference(store, generateEtcdRequests(seed, SEQUENCE_LENGTH))
      if (mismatch !== undefined) failures.push(`operations ${seed}: ${JSON.stringify(mismatch)}`)
      if (count % 50 === 0)
        log(`${count * SEQUENCE_LENGTH} operations compared with a real etcd, ${failures.length} differ`)
    }
    for (const [i, sequence] of safeSequences.entries()) {
      failures.push(...(await replayAgainstRealEtcd(sequence, store)))
      if ((i + 1) % 200 === 0) log(`${i + 1} of ${safeSequences.length} recorded sequences, ${failures.length} differ`)
    }
  } finally {
    stop()
  }
  return { passed: randomCount + safeSequences.length - failures.length, failures }
}
