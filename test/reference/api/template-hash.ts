/** Compares pod template hashes, which determine ReplicaSet names, with recorded hashes. */
import { join } from 'node:path'
import { computePodTemplateHash, dumpPodTemplate } from '#api/template-hash/template-hash'
import { createCaseFamily } from '../family.ts'
import { readJsonLines } from '../recording-files.ts'

interface Case {
  readonly template: object
  readonly hash: string
  readonly hashCollision1: string
  /** The input to the hash function. Only a few cases record it. */
  readonly dump?: string
}

export const templateHashFamily = createCaseFamily(
  'api',
  'template-hash',
  (folder) => readJsonLines<Case>(join(folder, 'api/template-hash/cases.jsonl')),
  ({ template, hash, hashCollision1, dump }) => {
    const diff = (label: string, actual: string, expected: string): string[] =>
      actual === expected ? [] : [`${label} is ${actual}, not ${expected}`]
    return {
      name: hash,
      differences: [
        ...diff('the hash', computePodTemplateHash('1.32', template), hash),
        ...diff('the hash after a collision', computePodTemplateHash('1.32', template, 1), hashCollision1),
        ...(dump === undefined ? [] : diff('the hash input', dumpPodTemplate('1.32', template), dump)),
      ],
    }
  },
)
