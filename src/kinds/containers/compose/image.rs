//! Container images, and what identifies a release across container engines and processor types.
use super::project::{ComposeProject, ComposeService};
use super::tools::{ContainerTools, entries, items, text};
use crate::image_note::ImageNote;
use latido_config::name_hash;
use latido_messages::{Message, ids, msg};
use serde_json::Value;
use std::path::Path;

/// The output of `image inspect`.
pub(super) struct ContainerImage(pub(super) Value);

/// Hashes `marks`, which identify a release of `service`, or of the file if `service` is empty.
pub(super) fn note_of(file: &Path, service: &str, marks: &[&str]) -> ImageNote {
    ImageNote {
        key: name_hash(&format!("{} {service}", file.display())),
        marks: std::array::from_fn(|place| marks.get(place).map_or(0, |it| name_hash(it).max(1))),
        ..ImageNote::default()
    }
}

impl ContainerImage {
    /// The image of each service. An error names the first that is missing.
    pub(super) fn of_project(
        tools: &ContainerTools,
        project: &ComposeProject,
    ) -> Result<Vec<ContainerImage>, Message> {
        let names: Vec<&str> = project.services.iter().map(|it| &*it.image).collect();
        let why = match tools.inspect("image", &names) {
            Ok(all) => return Ok(all.into_iter().map(ContainerImage).collect()),
            Err(why) => why,
        };
        // Before reporting a missing image, check that the container engine works at all.
        tools.run(&["images", "--quiet"])?;
        let is_missing = |it: &&ComposeService| {
            tools.inspect("image", &[&it.image]).is_err_and(|why| why.is(ids::compose_tool_failed))
        };
        Err(project.services.iter().find(is_missing).map_or(why, |it| {
            let built = !it.settings["build"].is_null();
            msg!(compose_no_image, image = it.image, engine = tools.engine.word(), built)
        }))
    }

    /// The images with these IDs, or `None` for one that `inspect` cannot find. The containerd
    /// image store forgets an image when its tag is replaced, even while it runs: moby/moby#48907.
    pub(super) fn still_known(
        images: &[&str],
        inspect: impl Fn(&[&str]) -> Result<Vec<Value>, Message>,
    ) -> Result<Vec<Option<ContainerImage>>, Message> {
        match inspect(images) {
            Ok(all) => Ok(all.into_iter().map(ContainerImage).map(Some).collect()),
            Err(why) if why.is(ids::compose_tool_failed) => {
                let one = |id: &&str| inspect(&[id]).ok()?.pop().map(ContainerImage);
                Ok(images.iter().map(one).collect())
            }
            Err(why) => Err(why),
        }
    }

    /// The note by which nodes compare this image. Two images are the same release if they have the
    /// same layers or the same registry digest, which covers all processor types. An image that
    /// each node builds itself can be matched only by its label.
    pub(super) fn note(&self, file: &Path, service: &str) -> ImageNote {
        let layers: String = items(&self.0["RootFS"]["Layers"]).map(text).collect();
        let digests = items(&self.0["RepoDigests"]).filter_map(|it| text(it).split_once('@'));
        let mut digests: Vec<&str> = digests.map(|(_, digest)| digest).collect();
        digests.sort_unstable();
        digests.dedup();
        let label = self.0["Config"]["Labels"]["latido.release"].as_str();
        let marks: Vec<&str> = [&*layers].into_iter().chain(label).chain(digests).collect();
        note_of(file, service, &marks)
    }

    /// The directories for which it declares a volume.
    pub(super) fn volumes(&self) -> impl Iterator<Item = &str> {
        entries(&self.0["Config"]["Volumes"]).map(|(path, _)| path.as_str())
    }

    /// Its architecture, if a processor of the type `own` cannot run it.
    pub(super) fn foreign_architecture(&self, own: &str) -> Option<&str> {
        let family = |name: &str| match name {
            "amd64" | "386" | "x86_64" | "x86" => Some("x86"),
            "arm64" | "arm" | "aarch64" => Some("arm"),
            "riscv64" => Some("riscv"),
            _ => None,
        };
        let name = text(&self.0["Architecture"]);
        (family(name)? != family(own)?).then_some(name)
    }
}
