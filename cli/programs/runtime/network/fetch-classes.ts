/** The classes of `fetch`, from undici as in Node. Its entry point cannot be used, because it compiles WebAssembly on the host. */

// This file comes first, because it registers converters that `Request` needs.
export const { Response, makeResponse, fromInnerResponse } = require('undici/lib/web/fetch/response.js')
export const Request: typeof globalThis.Request = require('undici/lib/web/fetch/request.js').Request
export const { Headers } = require('undici/lib/web/fetch/headers.js')
export const { FormData } = require('undici/lib/web/fetch/formdata.js')
export const { kState } = require('undici/lib/web/fetch/symbols.js')
