/**
 * Keeps the outputs of Helm for the life of the process. They are files, so that memory is bounded although no plan is
 * ever made twice, and so that all threads use the plan that was stored first.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { listTextSecrets } from '#machines/kubectl/secret-data'
import type { ExternalOperation, RecordedExternalOperation } from '#runtime/actor-system/actor-system'
import type { HelmOutput } from '#runtime/cluster/helm/program'
import { getOutputRedactor } from '../output/filter.ts'
import type { Answer } from './answers.ts'
import { openPlanFolder } from './plan-folder.ts'

export interface Plan {
  /** The digest of Helm's version, the command and its files. */
  readonly command: string
  /** How often the cluster had planned this command before. */
  readonly use: number
  readonly answers: readonly Answer[]
  readonly output: HelmOutput
}
type PlanKey = Pick<Plan, 'command' | 'use'>

const PLAN_TOPIC = 'helm-plan'
const MAX_CACHED_CHARACTERS = 16 * 2 ** 20

/** A recording is untrusted, and the key becomes the name of a file. */
const planSchema = v.object({
  command: v.pipe(v.string(), v.regex(/^[\da-f]{64}$/)),
  use: v.pipe(v.number(), v.safeInteger()),
  answers: v.array(
    v.object({
      path: v.string(),
      accept: v.string(),
      digest: v.string(),
      incidental: v.optional(v.string()),
    }),
  ),
  output: v.object({ exitCode: v.number(), stdout: v.string(), stderr: v.string() }),
})

const plansByFile = new LRUCache<string, Plan>({ maxSize: MAX_CACHED_CHARACTERS })

function readPlan(file: string): Plan | undefined {
  const cached = plansByFile.get(file)
  if (cached !== undefined || !existsSync(file)) return cached
  const text = readFileSync(file, 'utf8')
  const plan = JSON.parse(text) as Plan
  plansByFile.set(file, plan, { size: text.length })
  return plan
}

/** Does nothing if another thread has been faster. A link appears with its whole content, and replaces no file. */
function writePlan(file: string, plan: Plan): void {
  const draft = `${file}.${randomUUID()}`
  writeFileSync(draft, JSON.stringify(plan), { mode: 0o600 })
  try {
    linkSync(draft, file)
  } catch (error) {
    if (!existsSync(file)) throw error
  } finally {
    rmSync(draft)
  }
}

let pinnedPlans: readonly Plan[] = []

/** Until the next call, these plans are used for their keys, whatever the cluster would now answer. */
export function pinPlans(plans: readonly Plan[]): void {
  pinnedPlans = plans
}

/** Returns the first stored plan with this key that `matches`. If there is none, it stores the result of `create`. */
export function findOrCreatePlan(key: PlanKey, matches: (plan: Plan) => boolean, create: () => Plan): Plan {
  const pinned = pinnedPlans.find(({ command, use }) => command === key.command && use === key.use)
  if (pinned !== undefined) return pinned
  const folder = openPlanFolder()
  let created: Plan | undefined
  for (let index = 0; ; index++) {
    const file = join(folder, `${key.command}-${key.use}-${index}.json`)
    if (readPlan(file) === undefined) {
      created ??= create()
      writePlan(file, created)
    }
    const plan = readPlan(file) as Plan
    if (matches(plan)) return plan
  }
}

export const toPlanOperation = (plan: Plan): ExternalOperation => ({ op: 'attach', topic: PLAN_TOPIC, value: plan })

export const listRecordedPlans = (operations: readonly RecordedExternalOperation[]): Plan[] =>
  operations.flatMap((entry) => {
    const operation = entry?.operation
    return operation?.op === 'attach' && operation.topic === PLAN_TOPIC ? (operation.value as Plan) : []
  })

/** Makes later runs in this process use the plans of a recording wherever their keys match. */
export function adoptRecordedPlans(operations: readonly RecordedExternalOperation[]): void {
  for (const plan of listRecordedPlans(operations)) {
    if (!v.is(planSchema, plan)) continue
    // The recorded failure may quote the output of `helm template`.
    for (const secret of listTextSecrets(plan.output.stdout)) getOutputRedactor().learnObject(secret)
    const text = JSON.stringify(plan)
    findOrCreatePlan(
      plan,
      (other) => JSON.stringify(other) === text,
      () => plan,
    )
  }
}
