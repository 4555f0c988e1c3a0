import { ActorStepper } from '#runtime/actor-system/stepper'

/** Returns how many statechart steps `work` computes, in all actor systems together. Cached steps do not count. */
export async function countComputedSteps(work: () => unknown): Promise<number> {
  const { prototype } = ActorStepper
  const { computeStep } = prototype
  let steps = 0
  // A spy would keep the arguments of every call.
  prototype.computeStep = function (...args) {
    steps++
    return computeStep.apply(this, args)
  }
  try {
    await work()
  } finally {
    prototype.computeStep = computeStep
  }
  return steps
}
