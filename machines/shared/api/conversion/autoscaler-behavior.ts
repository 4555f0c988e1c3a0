/** Converts HPA scaling behavior to and from its autoscaling/v1 annotation, which uses Go field names as JSON keys. */
import type { autoscaling } from '#protocol/objects'

type ScalingRules = autoscaling.HPAScalingRules
export type HpaBehavior = autoscaling.HorizontalPodAutoscalerBehavior
interface AnnotationScalingRules {
  readonly StabilizationWindowSeconds: number | null
  readonly SelectPolicy: string | null
  readonly Tolerance?: string | null
  readonly Policies: readonly { readonly Type: string; readonly Value: number; readonly PeriodSeconds: number }[] | null
}
export interface HpaBehaviorAnnotation {
  readonly ScaleUp?: AnnotationScalingRules | null
  readonly ScaleDown?: AnnotationScalingRules | null
}

export const toHpaBehaviorAnnotation = ({ scaleUp, scaleDown }: HpaBehavior): HpaBehaviorAnnotation => ({
  ScaleUp: toAnnotationRules(scaleUp),
  ScaleDown: toAnnotationRules(scaleDown),
})
function toAnnotationRules(rules: ScalingRules | undefined): AnnotationScalingRules | null {
  if (rules === undefined) return null
  const { stabilizationWindowSeconds = null, selectPolicy = null, policies, tolerance } = rules
  const Policies =
    policies?.map(({ type, value, periodSeconds }) => ({ Type: type, Value: value, PeriodSeconds: periodSeconds })) ??
    null
  return {
    StabilizationWindowSeconds: stabilizationWindowSeconds,
    SelectPolicy: selectPolicy,
    Policies,
    ...(tolerance === undefined ? {} : { Tolerance: tolerance }),
  }
}

/** Returns undefined if the annotation has neither scale-up nor scale-down rules. */
export function fromHpaBehaviorAnnotation({ ScaleUp, ScaleDown }: HpaBehaviorAnnotation): HpaBehavior | undefined {
  if (!ScaleUp && !ScaleDown) return undefined
  return {
    ...(ScaleUp ? { scaleUp: fromAnnotationRules(ScaleUp) } : {}),
    ...(ScaleDown ? { scaleDown: fromAnnotationRules(ScaleDown) } : {}),
  }
}
function fromAnnotationRules({
  StabilizationWindowSeconds: seconds,
  SelectPolicy: selectPolicy,
  Policies,
  Tolerance: tolerance,
}: AnnotationScalingRules): ScalingRules {
  const policies = Policies?.map(({ Type: type, Value: value, PeriodSeconds }) => ({
    type,
    value,
    periodSeconds: PeriodSeconds,
  }))
  return {
    ...(typeof seconds === 'number' ? { stabilizationWindowSeconds: seconds } : {}),
    ...(selectPolicy ? { selectPolicy } : {}),
    ...(policies === undefined ? {} : { policies }),
    ...(tolerance ? { tolerance } : {}),
  }
}
