/** Converts between the two texts for a pod. Machines use its key, and the library returns its name to the user. */

/** Turns the key `shop/web-0` into `shop/pod/web-0`, which every call accepts. Text without a slash is unchanged. */
export const toPodName = (key: string): string => key.replace('/', '/pod/')

/** The reverse of `toPodName`. */
export const toPodKey = (name: string): string => name.replace('/pod/', '/')
