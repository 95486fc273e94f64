//! The inspection of a `compose` resource before it is needed. It changes nothing.
use super::container::Container;
use super::data::{DataPlace, bound_paths, writable_places};
use super::image::{ContainerImage, note_of};
use super::needs::{ComposePlace, objects, outdated_compose};
use super::project::ComposeProject;
use super::tools::ContainerTools;
use crate::image_note::ImageNote;
use latido_config::{Compose, GroupConfig, NodeConfig, ResourceSpec};
use latido_driver::{ActionDeadline, NativeResult};
use latido_driver::{group_provides, resolved};
use latido_messages::{Message, msg};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Time allowed for one survey.
const LIMIT: Duration = Duration::from_secs(30);
/// An unchanged file is read again after this time, because it may include others.
const REREAD: Duration = Duration::from_secs(300);

/// The findings about one resource.
#[derive(Debug, Default)]
pub struct ComposeSurvey {
    /// Why it would not start here.
    pub obstacles: Vec<Message>,
    /// What would not move with its group.
    pub warnings: Vec<Message>,
    /// The images and mounts that a start would use, each with the message to show if the owner's
    /// differs.
    pub(crate) images: Vec<(ImageNote, Message)>,
    /// The Compose file's note, with the message to show if the owner's file differs.
    pub(crate) file: Option<(ImageNote, Message)>,
    /// The file, the images and the mounts of the containers, if they run here.
    pub(crate) running: Vec<ImageNote>,
    /// The TCP ports that it publishes.
    pub ports: Vec<std::net::SocketAddr>,
    /// Whether the firewall has the chains in which Docker publishes them.
    pub(crate) has_chains: Option<bool>,
}

/// Inspects resources. It remembers their files, because Compose takes seconds on a small machine.
#[derive(Default)]
pub struct ComposeSurveyor(BTreeMap<PathBuf, CachedProject>);

struct CachedProject {
    /// The texts of the file and of `.env`.
    texts: [String; 2],
    read_at: Instant,
    project: ComposeProject,
}

impl ComposeSurveyor {
    /// Inspects the resource with these indices of group and resource; it finds nothing for other
    /// kinds. It may block for seconds.
    pub fn survey(
        &mut self,
        config: &NodeConfig,
        place: (usize, usize),
        runs_here: bool,
    ) -> ComposeSurvey {
        let (mut survey, group) = (ComposeSurvey::default(), &config.groups[place.0]);
        let Some(compose) = group.resources[place.1].compose() else { return survey };
        let (file, tools) =
            (&compose.file, ContainerTools::of(compose, ActionDeadline::within(LIMIT)));
        if group_provides(&group.resources[..place.1], &config.groups, file) {
            survey.warnings.push(msg!(compose_file_hidden, file));
            if !file.exists() {
                return survey;
            }
        }
        let texts = [file, &file.with_file_name(".env")]
            .map(|it| std::fs::read_to_string(it).unwrap_or_default());
        let note = note_of(file, "", &[&texts[0]]);
        let inspected = self.project(&tools, file, texts).and_then(|project| {
            survey.file = Some((note, msg!(compose_file_differs, file)));
            survey.ports = super::ports::published_ports(&project);
            survey.obstacles.extend(self.collision(&project));
            let moving = moving_paths(config, group);
            let mounts = mounts_note(file, &moving, &bound_paths(&project));
            survey.images.extend(mounts.map(|it| (it, msg!(compose_mounts_differ))));
            if runs_here {
                survey.running = running_notes(&tools, &project, &moving)?;
                survey.running.push(note);
            }
            survey.add_services(&tools, (compose, &project), &moving)?;
            let publishes = project.services.iter().any(|it| it.settings["ports"].is_array());
            survey.has_chains = publishes.then(|| tools.has_chains()).flatten();
            survey.obstacles.extend(outdated_compose(&tools, &project));
            survey.obstacles.extend(self.place(config, place).obstacles(&tools, &project));
            Ok(())
        });
        survey.obstacles.extend(inspected.err());
        survey
    }

    fn project(
        &mut self,
        tools: &ContainerTools,
        file: &Path,
        texts: [String; 2],
    ) -> Result<ComposeProject, Message> {
        let is_current = |it: &&CachedProject| it.texts == texts && it.read_at.elapsed() < REREAD;
        if let Some(cached) = self.0.get(file).filter(is_current) {
            return Ok(cached.project.clone());
        }
        let project = ComposeProject::read(tools, file)?;
        let cached = CachedProject { texts, read_at: Instant::now(), project: project.clone() };
        self.0.insert(file.to_owned(), cached);
        Ok(project)
    }

    /// The place of a resource. The earlier files of its group must have been surveyed.
    fn place<'a>(
        &self,
        config: &'a NodeConfig,
        (group, index): (usize, usize),
    ) -> ComposePlace<'a> {
        let group = &config.groups[group];
        let earlier =
            group.resources[..index].iter().filter_map(|it| self.0.get(&it.compose()?.file));
        let created = earlier.flat_map(|it| objects(&it.project, false)).collect();
        ComposePlace { group, index, all: &config.groups, created }
    }

    fn collision(&self, project: &ComposeProject) -> Option<Message> {
        let all = self.0.values().map(|it| &it.project);
        let others = all.filter(|it| it.file != project.file && it.name == project.name);
        let shared = others.flat_map(|it| &it.services).find_map(|it| project.service(&it.name))?;
        Some(project.collision(&shared.name))
    }
}

impl ComposeSurvey {
    fn add_services(
        &mut self,
        tools: &ContainerTools,
        (compose, project): (&Compose, &ComposeProject),
        moving: &[PathBuf],
    ) -> NativeResult {
        for (one, found) in project.services.iter().zip(ContainerImage::of_project(tools, project)?)
        {
            let (service, image) = (&one.name, &one.image);
            let foreign = found.foreign_architecture(std::env::consts::ARCH);
            // A foreign architecture is no obstacle if `platform` is set: that asks for emulation.
            if let Some(architecture) = foreign.filter(|_| one.settings["platform"].is_null()) {
                self.obstacles.push(msg!(compose_architecture, image, architecture));
            }
            let differs = msg!(compose_image_differs, image, service);
            self.images.push((found.note(&project.file, service), differs));
            for place in writable_places(project, one, &found) {
                let (kind, name) = match place {
                    DataPlace::Bind(path)
                        if moving.iter().any(|it| resolved(&path).starts_with(it)) =>
                    {
                        continue;
                    }
                    DataPlace::Bind(path) => ("bind", path.display().to_string()),
                    DataPlace::Named(name) => ("named", name),
                    DataPlace::Anonymous(path) => ("anonymous", path),
                };
                if !compose.no_warn.iter().any(|it| Path::new(&name).starts_with(it)) {
                    self.warnings.push(msg!(compose_local_data, service, kind, name));
                }
            }
        }
        Ok(())
    }
}

/// The directories whose contents move with a group.
fn moving_paths(config: &NodeConfig, group: &GroupConfig) -> Vec<PathBuf> {
    let mounts = group.resources.iter().filter_map(|resource| match &resource.kind {
        ResourceSpec::Mount(mount) => Some(&mount.directory),
        _ => None,
    });
    let synced = config.syncs.iter().filter(|it| it.group == group.name).flat_map(|it| &it.paths);
    mounts.chain(synced).map(|path| resolved(path)).collect()
}

/// The note of how many `moving` directories are `bound` into containers. It can differ with the
/// same Compose file, if a path comes from `.env`.
fn mounts_note(file: &Path, moving: &[PathBuf], bound: &[PathBuf]) -> Option<ImageNote> {
    let is_used = |root: &&PathBuf| bound.iter().any(|path| resolved(path).starts_with(root));
    let count = moving.iter().filter(is_used).count().to_string();
    // No service can have this name.
    (!moving.is_empty()).then(|| note_of(file, "/", &[&count]))
}

/// The images and mounts that the existing containers use. After a pull, their tags may name other
/// images. An image that the container engine has forgotten gets no note, so the one that the nodes
/// have recorded at its start stays valid.
fn running_notes(
    tools: &ContainerTools,
    project: &ComposeProject,
    moving: &[PathBuf],
) -> Result<Vec<ImageNote>, Message> {
    let mut all = Container::all(tools)?;
    all.retain(|it| it.is_from(&project.file) && project.started(it).is_some());
    if all.iter().all(|it| !it.runs) {
        return Ok(Vec::new());
    }
    all.sort_by(|a, b| a.service.cmp(&b.service));
    all.dedup_by(|a, b| a.service == b.service);
    let ids = Vec::from_iter(all.iter().map(|it| &*it.image));
    let images = ContainerImage::still_known(&ids, |ids| tools.inspect("image", ids))?;
    let note = |(it, image): (&Container, Option<ContainerImage>)| {
        Some(image?.note(&project.file, &it.service))
    };
    let bound = Vec::from_iter(all.iter().flat_map(|it| it.binds.clone()));
    Ok(all
        .iter()
        .zip(images)
        .filter_map(note)
        .chain(mounts_note(&project.file, moving, &bound))
        .collect())
}
