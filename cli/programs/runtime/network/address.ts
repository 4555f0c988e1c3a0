const OCTET = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)'
const IPV4 = new RegExp(`^${OCTET}(\\.${OCTET}){3}$`)

export const isIPv4 = (text: string): boolean => IPV4.test(text)

export const isIPv6 = (text: string): boolean =>
  /^[\da-f.]*:[\da-f:.]+(%[\w.:-]+)?$/i.test(text) && URL.canParse(`http://[${text.split('%')[0]}]`)

/** Returns the version of an IP address, or 0 for other text. */
export const isIP = (text: string): number => (isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0)

export const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '::1'
