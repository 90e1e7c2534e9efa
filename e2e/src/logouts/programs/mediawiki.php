<?php
// MediaWiki's API, and two pages that use its session as an extension does: php -S HOST:PORT -t ROOT mediawiki.php
[$action, $word] = explode('/', substr(parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH), 1)) + [1 => ''];
if ($action === 'api.php') return false;
require $_SERVER['DOCUMENT_ROOT'] . '/includes/WebStart.php';

$session = RequestContext::getMain()->getRequest()->getSession();
$page = ['user' => $session->getUser()->isRegistered() ? $session->getUser()->getName() : null, 'cart' => $session->get('cart')];
// A held request must not lock SQLite.
MediaWiki\MediaWikiServices::getInstance()->getDBLoadBalancerFactory()->commitAll(__FILE__);
if (isset($_GET['gate'])) file_get_contents($_GET['gate']);
if ($action === 'keep') {
    $session->persist();
    $session->set('cart', $word);
    $session->save();
}
echo json_encode($page);
