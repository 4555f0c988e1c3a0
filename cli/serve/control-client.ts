/** Sends requests to a running `orrery serve`, using the kubeconfig that it wrote. */
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { delimiter } from 'node:path'
import { json } from 'node:stream/consumers'
import { InvalidInputError } from '../common/errors.ts'
import { readKubeconfig, selectKubeconfig } from './kubeconfig.ts'

/** Thrown when no `orrery serve` answers at the address of a kubeconfig, which may have outlived its server. */
export class UnreachableServerError extends InvalidInputError {
  override name = 'UnreachableServerError'
}

/**
 * POSTs JSON to a running `orrery serve` and returns the parsed response.
 *
 * @throws {InvalidInputError} When the server is unreachable or responds with an unexpected status.
 */
export async function postToControlApi<T>(
  kubeconfig: string,
  path: string,
  body: unknown,
  expectedStatus = 200,
): Promise<T> {
  const { server, authority, client } = readKubeconfig(kubeconfig)
  const options = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    ca: authority,
    cert: client.certificate,
    key: client.key,
    agent: false,
  }
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`${server}${path}`, options, resolve).on('error', reject).end(JSON.stringify(body))
    })
    const result = (await json(response)) as T & { readonly message?: string }
    if (response.statusCode !== expectedStatus) throw new InvalidInputError(result.message ?? JSON.stringify(result))
    return result
  } catch (error) {
    if (error instanceof InvalidInputError) throw error
    throw new UnreachableServerError(
      `${server}: ${(error as Error).message}; is orrery serve running there, and did it write ${kubeconfig}?`,
    )
  }
}

/** Returns the kubeconfig path from `--kubeconfig`, then `KUBECONFIG`, then the default of `orrery serve`. */
export const resolveKubeconfigPath = (flag: string | undefined): string =>
  flag ?? selectKubeconfig((process.env['KUBECONFIG'] ?? '').split(delimiter).filter(Boolean)) ?? DEFAULT_KUBECONFIG
export const DEFAULT_KUBECONFIG = 'orrery.kubeconfig'
