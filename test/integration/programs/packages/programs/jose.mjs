import * as jose from 'jose'
import { origin, serve } from '../support/http.mjs'

const { privateKey, publicKey } = await jose.generateKeyPair('ES256')
const keys = [await jose.exportJWK(publicKey)]
const server = await serve((_, response) => response.end(JSON.stringify({ keys })))
const token = await new jose.SignJWT({ sub: 'ada' })
  .setProtectedHeader({ alg: 'ES256' })
  .setExpirationTime('1h')
  .sign(privateKey)
console.log((await jose.jwtVerify(token, jose.createRemoteJWKSet(new URL(origin)))).payload.sub)
const secret = await jose.generateSecret('A256GCM')
const sealed = await new jose.EncryptJWT({ cart: 2 }).setProtectedHeader({ alg: 'dir', enc: 'A256GCM' }).encrypt(secret)
console.log((await jose.jwtDecrypt(sealed, secret)).payload)
server.close()
