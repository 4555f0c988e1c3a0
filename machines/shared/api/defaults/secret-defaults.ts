/** Defaults a Secret's type and merges `stringData` into `data` (`Convert_v1_Secret_To_core_Secret`). */
import { encodeBase64 } from '#base/encoding/base64'

type Json = Readonly<Record<string, unknown>>

export function applySecretDefaults(secret: Json): Json {
  const { stringData, ...rest } = secret
  const type = secret.type ?? 'Opaque'
  if (stringData === undefined) return secret.type === type ? secret : { ...secret, type }
  const encoded = Object.entries(stringData as Json).map(([key, text]) => [key, encodeBase64(String(text))])
  return { ...rest, type, data: { ...(secret.data as Json), ...Object.fromEntries(encoded) } }
}
