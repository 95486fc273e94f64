//! Rule `fencing`, with a simulated power strip. Needs root.
mod broken;
mod drill;
mod scene;
mod shots;
