import { createHash, createHmac, pbkdf2, scryptSync, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

for (const name of ['md5', 'sha1', 'sha256', 'sha512']) console.log(createHash(name).update('é').digest('base64url'))
console.log(createHmac('sha256', 'key').update('ff', 'hex').digest())
console.log(await promisify(pbkdf2)('secret', 'salt', 10, 8, 'sha1'), scryptSync('secret', 'salt', 8, { N: 16 }))
console.log(timingSafeEqual(Buffer.from('a'), Buffer.from('b')))
const key = await crypto.subtle.importKey('raw', Buffer.from('key'), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
console.log(Buffer.from(await crypto.subtle.sign('HMAC', key, Buffer.from('data'))))
console.log(Buffer.from(await crypto.subtle.digest('SHA-1', Buffer.from('data'))))
