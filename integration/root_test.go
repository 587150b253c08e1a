package integration

// root is the directory of the checkout.
const root = ".."
