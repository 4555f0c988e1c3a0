import type { Http2ServerResponse } from 'node:http2'
import { getErrorMessage } from '#actor-model/base/error-message'
import { exceptionToInternalErrorStatus } from '#machines/control-plane/kube-apiserver/handlers/recovery'
import { statusToHttpResponse } from '#machines/control-plane/kube-apiserver/http'
import { abortHttpResponse, writeHttpResponse } from './transport.ts'

/** Answers 500, or aborts a response that has already begun. */
export function writeExceptionResponse(response: Http2ServerResponse, error: unknown): void {
  if (response.headersSent) return abortHttpResponse(response)
  for (const name of response.getHeaderNames()) response.removeHeader(name)
  writeHttpResponse(response, statusToHttpResponse(exceptionToInternalErrorStatus(getErrorMessage(error))))
}
