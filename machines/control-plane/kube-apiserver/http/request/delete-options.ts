/** Checks the type of a DELETE body (endpoints/handlers/delete.go and apimachinery's internalversion scheme). */
import type { ResourceInfo } from '#api/schema/schema'
import { checkTypeMeta } from '../../registry/kinds.ts'

/** Returns an error message unless the body is DeleteOptions, which has no version of its own. */
export function checkDeleteOptionsKind(
  body: unknown,
  { apiVersion: resourceApiVersion }: ResourceInfo,
): string | undefined {
  const reason = checkTypeMeta(body ?? {})
  if (reason !== undefined) return reason
  const typeMeta = (body ?? {}) as { readonly apiVersion?: string; readonly kind?: string }
  const [kind, apiVersion] = [typeMeta.kind || 'DeleteOptions', typeMeta.apiVersion || resourceApiVersion]
  if (kind === 'DeleteOptions') return undefined
  return `no kind "${kind}" is registered for version "${apiVersion}" in scheme "pkg/runtime/scheme.go:100"`
}
