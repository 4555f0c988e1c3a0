export { findNearestName } from '#runtime/contract'
