/** Converts the first character to upper case, and keeps the others as they are. */
export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
