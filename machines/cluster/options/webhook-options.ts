/** Validates the `webhooks` option. */
import { isObject } from '#api/patch/result'
import { InvalidOptionsError } from './invalid-options-error.ts'

/** @throws {InvalidOptionsError} When the value is not a `WebhookFunctions`. */
export function validateWebhookFunctions(webhooks: unknown): void {
  if (webhooks === undefined) return
  const example = "use for example { admission: { 'check.example.com': () => ({ allowed: true }) } }"
  if (!isObject(webhooks)) throw new InvalidOptionsError(`webhooks: must be an object; ${example}`)
  for (const [kind, functions] of Object.entries(webhooks)) {
    if (kind !== 'admission' && kind !== 'conversion')
      throw new InvalidOptionsError(`webhooks: unknown field "${kind}"; choose from admission, conversion`)
    if (!isObject(functions) || Object.values(functions).some((value) => typeof value !== 'function'))
      throw new InvalidOptionsError(`webhooks.${kind}: must map names to functions; ${example}`)
  }
}
