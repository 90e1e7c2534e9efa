# Devise with "remember me", on a database that all instances share.
require 'devise/orm/active_record'
Devise.stretches = 1

class Account < ActiveRecord::Base
  self.abstract_class = true

  # SQLite would wait for its lock while it holds Ruby's, which the transaction of another thread needs.
  def self.exclusively
    return yield if Thread.current[:has_lock]

    File.open("#{ENV.fetch('SHARED')}/lock", 'w') do |file|
      Thread.current[:has_lock] = file.flock(File::LOCK_EX)
      yield
    ensure
      Thread.current[:has_lock] = nil
    end
  end

  def with_transaction_returning_status = Account.exclusively { super }
end

class User < Account
  devise :database_authenticatable, :rememberable, authentication_keys: [:name]
end

class Admin < Account
  devise :database_authenticatable, authentication_keys: [:name]
end

User.exclusively do
  User.connection.execute('PRAGMA journal_mode = WAL')
  %w[users admins].each { |table| User.connection.execute(<<~SQL) }
    CREATE TABLE IF NOT EXISTS #{table}
      (id INTEGER PRIMARY KEY, name TEXT, provider TEXT, encrypted_password TEXT, remember_created_at DATETIME)
  SQL
end

def draw_logins(routes)
  routes.devise_for :users, skip: :all
  routes.devise_scope(:user) { routes.get '/login/:name' => 'sessions#create' }
  routes.get '/link/:word' => 'pages#link'
  routes.post '/users/auth/company' => 'pages#provider'
  routes.devise_for :admins, skip: :all
  routes.devise_scope(:admin) { routes.get '/masquerade(/:name)' => 'devise/masquerades#show' }
  %w[register login show].each { |name| routes.get "/admin-#{name}(/:name)" => "admins##{name}" }
end

class ApplicationController
  private

  def user_name = current_user&.name
end

class SessionsController < Devise::SessionsController
  prepend_before_action do
    request.params[:user] = { name: params[:name], password: params[:password], remember_me: params[:remember] }
  end

  # Devise's own action turns away a browser that has a user, so an application checks the password itself there.
  skip_before_action :require_no_authentication

  def create
    return super unless warden.user(:user)

    user = User.find_by!(name: params[:name])
    return head :unauthorized unless user.valid_password?(params[:password])

    user.remember_me = params[:remember]
    sign_in(user)
    head :ok
  end

  # After a GET, Devise would render a template.
  def respond_with(*) = head(:ok)
end

# A second scope, whose accounts can have the same IDs as the users.
class AdminsController < ApplicationController
  def register = render(json: Admin.create!(id: params[:id], name: params[:name], password: 'secret').slice(:id))
  def show = render(json: { admin: current_admin&.name })

  def login
    admin = Admin.find_by!(name: params[:name])
    render json: admin.valid_password?(params[:password]) && sign_in(admin).present?
  end
end

# Has the name of devise_masquerade's controller, which also logs out before it impersonates, and before it returns.
class Devise::MasqueradesController < PagesController
  def show
    leaving, entering = params[:name] ? [current_admin, named(params[:name])] : [current_user, Admin.find_by(id: session[:owner])]
    return head :unauthorized unless leaving && entering

    session[:owner] = leaving.id
    sign_out(leaving)
    sign_in(entering)
  end
end

class PagesController
  include Devise::Controllers::Rememberable

  def logout = sign_out
  def again = sign_in(current_user, force: true)
  def start = bypass_sign_in(named(word))
  def second_factor = sign_in(named(session.delete(:first_factor)))
  def return = sign_in(named(session.delete(:administrator)))
  def reset = named(word).update!(password: 'another-secret')
  def remove = named(word).destroy!
  def odd_user = sign_in(User.first.tap { |user| user.define_singleton_method(:to_key) { [{}] } })

  # The ID is random, because the variants of one run share a cluster. Parallel first logins would each set
  # `remember_created_at`, and Devise would then reject the earlier ones' cookies.
  def register
    user = User.create!(id: SecureRandom.rand(2**48), name: word, password: 'secret', remember_created_at: Time.now)
    render json: { id: user.id }
  end

  def machine
    holdfast_logins.mark_as_machine
    sign_in(named(word))
  end

  def sso
    sign_in(named(word))
    holdfast_logins.start(authenticated: true)
  end

  def link = current_user.update!(provider: word)

  # Stands for the way through the provider, and for the application's callback.
  def provider
    return head :bad_request unless params[:prompt] == 'login'

    holdfast_logins.start(authenticated: true)
    redirect_to params[:origin]
  end

  def relogin
    user = current_user
    sign_out
    sign_in(user)
  end

  def impersonate
    return head :forbidden if params[:password] && !current_user.valid_password?(params[:password])

    session[:administrator] = user_name
    sign_in(named(word))
  end

  def token
    sign_in(named(request.authorization.delete_prefix('Bearer ')), store: false)
    render json: { user: user_name }
  end

  # A new password invalidates Devise's own cookie.
  def password
    was_remembered = remember_me_is_active?(current_user)
    current_user.update!(password: word)
    bypass_sign_in(current_user)
    remember_me(current_user) if was_remembered
  end

  private

  def named(name) = User.find_by!(name:)
end
