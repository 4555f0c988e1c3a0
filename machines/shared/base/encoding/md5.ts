import { md5 as digest } from '@noble/hashes/legacy.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'

/** The MD5 digest of a string, in hexadecimal. Kubernetes sorts the ports and subsets of Endpoints by it. */
export const md5 = (text: string): string => bytesToHex(digest(utf8ToBytes(text)))
